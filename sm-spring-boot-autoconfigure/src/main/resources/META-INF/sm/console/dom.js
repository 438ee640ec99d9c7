// Small helpers to make elements; text is always text, never markup.
const SVG = 'http://www.w3.org/2000/svg';

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (name === 'css') {
      // by script, so that the content policy allows it
      Object.entries(value).forEach(([property, set]) => element.style.setProperty(property, set));
    }
    else if (name.startsWith('on')) {
      element.addEventListener(name.slice(2), value);
    }
    else if (value !== null && value !== undefined && value !== false) {
      element.setAttribute(name, value === true ? '' : value);
    }
  }
  element.append(...children.flat(3).filter((child) => child !== null && child !== undefined && child !== false && child !== ''));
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

// Shows something in an element; what does something when it is clicked is set afterwards.
export const put = (element, ...next) => children(element, [...fill(document.createDocumentFragment(), {}, next).childNodes]);

export const facts = (pairs) => h('dl', { class: 'facts' },
  Object.entries(pairs).filter(([, value]) => value !== null && value !== undefined && value !== '')
    .map(([name, value]) => [h('dt', {}, name), h('dd', {}, value instanceof Node ? value : String(value))]));

export const count = (number) => number.toLocaleString('en');

export const shards = (number) => `${count(number)} ${number === 1 ? 'shard' : 'shards'}`;

export const amount = (number) => Number(number.toPrecision(3)).toLocaleString('en');

export const percent = (share) => `${(100 * share).toFixed(share > 0 && share < 0.1 ? 2 : 1)} %`.replace('.0 %', ' %').replace('.00 %', ' %');

export function duration(millis) {
  const seconds = millis / 1000;
  if (seconds < 10) {
    return `${Math.max(seconds, 0.1).toFixed(1)} s`;
  }
  if (seconds < 120) {
    return `${Math.round(seconds)} s`;
  }
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
}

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

export function say(text, bad) {
  const place = byId('said');
  place.textContent = text;
  place.className = bad ? 'shown bad' : 'shown';
  clearTimeout(silence);
  silence = setTimeout(() => { place.className = ''; }, 6000);
}

export function dialog(title, ...body) {
  byId('tip').classList.remove('shown');
  byId('dialog-title').textContent = title;
  byId('dialog-body').replaceChildren(...h('div', {}, body).childNodes);
  if (!byId('dialog').open) {
    byId('dialog').showModal();
  }
}

export const closeButton = (text = 'Close') => h('button', { onclick: () => byId('dialog').close() }, text);
