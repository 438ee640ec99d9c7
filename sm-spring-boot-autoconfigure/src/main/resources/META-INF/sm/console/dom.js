// Small helpers to make elements; text is always text, never markup.
const SVG = 'http://www.w3.org/2000/svg';

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (name === 'css') {
      // by script, so that the content policy allows it
      Object.entries(value).forEach(([property, set]) => element.style.setProperty(property, set));
    }
    else if (name.startsWith('on')) {
      element[name] = value;
    }
    else if (value !== null && value !== undefined && value !== false) {
      element.setAttribute(name, value === true ? '' : value);
    }
  }
  element.append(...children.flat(Infinity).filter((child) => child !== null && child !== undefined && child !== false && child !== ''));
  return element;
}

export const h = (tag, attributes, ...children) => fill(document.createElement(tag), attributes, children);

export const svg = (tag, attributes, ...children) => fill(document.createElementNS(SVG, tag), attributes, children);

export const byId = (id) => document.getElementById(id);

// Makes one element like another and keeps what is the same, so that nothing loses its focus or its movement.
function morph(old, next) {
  for (const { name } of [...old.attributes]) {
    if (!next.hasAttribute(name) && name !== 'style') {
      old.removeAttribute(name);
    }
  }
  for (const { name, value } of next.attributes) {
    if (name !== 'style' && old.getAttribute(name) !== value) {
      old.setAttribute(name, value);
    }
  }
  // as text, the content policy would not allow it
  if (old.style.cssText !== next.style.cssText) {
    old.style.cssText = next.style.cssText;
  }
  old.onclick = next.onclick;
  children(old, [...next.childNodes]);
}

function children(parent, next) {
  next.forEach((child, place) => {
    const old = parent.childNodes[place];
    if (!old) {
      parent.append(child);
    }
    else if (old.nodeName !== child.nodeName) {
      old.replaceWith(child);
    }
    else if (child.nodeType === Node.TEXT_NODE) {
      if (old.data !== child.data) {
        old.data = child.data;
      }
    }
    else {
      morph(old, child);
    }
  });
  while (parent.childNodes.length > next.length) {
    parent.lastChild.remove();
  }
}

// Shows something in an element. Of the handlers, only onclick reaches an element that is kept.
export const put = (element, ...next) => children(element, [...fill(document.createDocumentFragment(), {}, next).childNodes]);

export const facts = (pairs) => h('dl', { class: 'facts' },
  Object.entries(pairs).filter(([, value]) => value !== null && value !== undefined && value !== '')
    .map(([name, value]) => [h('dt', {}, name), h('dd', {}, value instanceof Node ? value : String(value))]));

export const count = (number) => number.toLocaleString('en');

export const plural = (number, one, many = `${one}s`) => `${count(number)} ${number === 1 ? one : many}`;

export const shards = (number) => plural(number, 'shard');

export const amount = (number) => (number > 0 && number < 0.001 ? '< 0.001' : Number(number.toPrecision(3)).toLocaleString('en'));

const CHARACTERS = new Intl.Segmenter();

// An emoji takes up to this many units of a string.
const LONGEST_CHARACTER = 16;

// Cuts between the characters that a reader sees.
export function shortened(text, most = 60) {
  if (text.length <= most) {
    return text;
  }
  const kept = [...CHARACTERS.segment(text.slice(0, most + LONGEST_CHARACTER))].filter(({ index }) => index < most).map(({ segment }) => segment).join('');
  return kept === text ? text : `${kept}\u2026`;
}

export const percent = (share) => `${(100 * share).toFixed(share > 0 && share < 0.1 ? 2 : 1)} %`.replace('.0 %', ' %').replace('.00 %', ' %');

export function duration(millis) {
  const seconds = millis / 1000;
  if (seconds < 10) {
    return `${Math.max(seconds, 0.1).toFixed(1)} s`;
  }
  if (seconds < 120) {
    return `${Math.round(seconds)} s`;
  }
  if (seconds < 7200) {
    return `${Math.round(seconds / 60)} min`;
  }
  return seconds < 3 * 86400 ? `${Math.round(seconds / 3600)} h` : `${count(Math.round(seconds / 86400))} days`;
}

export const latency = (millis) => (millis < 1 ? '< 1 ms' : millis < 1000 ? `${Math.floor(millis)} ms` : duration(millis));

export function clock(at, seconds) {
  const time = new Date(at);
  const today = time.toDateString() === new Date().toDateString();
  const text = time.toLocaleTimeString('en-GB', seconds ? {} : { hour: '2-digit', minute: '2-digit' });
  return today ? text : `${time.toLocaleDateString('en-GB', { day: 'numeric', month: 'short' })} ${text}`;
}

export function list(names, most = 3) {
  if (names.length > most) {
    return `${names.slice(0, most).join(', ')} and ${count(names.length - most)} more`;
  }
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}

// Marks one of a group of buttons.
export function choose(group, chosen) {
  group.querySelectorAll('button').forEach((button) => button.setAttribute('aria-pressed', button === chosen));
}

let silence = 0;

export function say(text, bad, millis = bad ? 15000 : 6000) {
  const place = byId('said');
  place.textContent = shortened(text, 500);
  place.className = bad ? 'shown bad' : 'shown';
  clearTimeout(silence);
  silence = setTimeout(() => { place.className = ''; }, millis);
}

export function dialog(title, ...body) {
  byId('tip').classList.remove('shown');
  byId('dialog-title').textContent = title;
  byId('dialog-body').replaceChildren(...h('div', {}, body).childNodes);
  if (!byId('dialog').open) {
    byId('dialog').showModal();
  }
}

// The first click of a double click may open, change or close a dialog. The second would then hit what has taken its place.
export function prepareDialog() {
  let wasOpen = false;
  addEventListener('click', (event) => {
    if (event.detail <= 1) {
      wasOpen = byId('dialog').open;
    }
    else if (wasOpen || byId('dialog').open) {
      event.preventDefault();
      event.stopPropagation();
    }
  }, true);
}

export const closeButton = (text = 'Close') => h('button', { type: 'button', onclick: () => byId('dialog').close() }, text);

export const button = (action, label, onclick) => h('button', { 'data-action': action, onclick }, label);

export const none = (text = 'none') => h('span', { class: 'soft' }, text);

export const outdated = (problem) => (problem ? h('em', { class: 'bad' }, `Not up to date: ${problem}`) : null);

// Text of any length, in a box that the keyboard can scroll.
export const block = (label, text) => h('pre', { tabindex: 0, role: 'group', 'aria-label': label }, text);

// The first lines of a text. A click shows all of it.
export function excerpt(title, text, format = String) {
  const open = () => dialog(title, block(title, format(text)), h('div', { class: 'acts end' }, closeButton()));
  return text && h('button', { class: 'plain excerpt', title: 'Show all', onclick: open }, h('code', {}, shortened(text, 300)));
}

// Each row is a list of cells. A column without a head is left out. On a narrow screen, each cell shows its data-head.
export function table(heads, rows) {
  const style = (head) => head === 'Actions' && 'n';
  return rows.length > 0 && h('table', {},
    h('thead', {}, h('tr', {}, heads.map((head) => head && h('th', { scope: 'col', class: style(head) }, head)))),
    h('tbody', {}, rows.map((cells) => h('tr', {}, heads.map((head, column) => head && h('td', { class: style(head), 'data-head': head }, cells[column]))))));
}

export function pager(offset, size, total, turnTo) {
  const to = (target, label, possible) => h('button', { 'data-offset': String(target), disabled: !possible, onclick: () => turnTo(target) }, label);
  return (total > size || offset > 0) && h('p', {},
    h('span', { class: 'soft' }, `${count(Math.min(offset + 1, total))} to ${count(Math.min(offset + size, total))} of ${count(total)}`),
    to(offset - size, 'Previous', offset > 0), to(offset + size, 'Next', offset + size < total));
}
