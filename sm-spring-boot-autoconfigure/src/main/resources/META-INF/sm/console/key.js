// The page of one key: its owner, its values, and its messages and timers. It takes the place of the overview for as long as
// the address names a key.
import { h, byId, put, table, pager, button, none, outdated, excerpt, block, count, amount, clock, duration, latency, list } from './dom.js';
import { get, poll } from './api.js';
import { model, now } from './model.js';
import { SLOW } from './busiest.js';
import { messageButtons } from './inboxes.js';
import { indented, withEmoji } from './json.js';
import { keyInAddress, ownerLabel } from './links.js';
import { permissions, actions, whoSeesData } from './operations.js';
import { editValue, removeValue, reloadState, cancelTimer, eraseKey } from './repairs.js';

const INTERVAL = 3000;

const PAGE = 10;

// The key and service in the address, or null in the overview.
let wanted = null;

// Where the user has paged to, by the id of a list.
const offsets = new Map();

let shown = null;

let problem = null;

let refresh = null;

// Where the user has left the overview.
let left = null;

export function prepareKey() {
  refresh = poll(INTERVAL, read, (result, failure) => {
    shown = result ?? shown;
    problem = failure;
    showKey();
  });
  addEventListener('hashchange', (event) => navigate(new URL(event.oldURL).hash));
  navigate('');
}

function navigate(formerHash) {
  const former = wanted;
  if (!former) {
    left = { hash: formerHash, top: scrollY, focus: document.activeElement };
  }
  wanted = keyInAddress();
  shown = problem = null;
  offsets.clear();
  document.body.classList.toggle('at-key', wanted !== null);
  byId('key').hidden = !wanted;
  refresh();
  showKey();
  if (wanted) {
    scrollTo(0, 0);
    byId('key-title').focus({ preventScroll: true });
  }
  else if (former && location.hash === left.hash) {
    left.focus.focus();
    scrollTo(0, left.top);
  }
  else if (former) {
    // the browser could not scroll to a part that was still hidden
    byId(location.hash.slice(1))?.scrollIntoView();
  }
}

// The server pages all lists together, so a list that is not at its start needs a request of its own.
async function read() {
  const key = wanted;
  if (!key || permissions.seesData === false) {
    return null;
  }
  const page = (offset) => get('keys', { ...key, offset, limit: PAGE });
  const first = await page(0);
  const lists = [];
  for (const [inbox, { messageCount, timerCount, overdueTimers }] of Object.entries(first.inboxes)) {
    for (const [kind, total] of [['messages', messageCount], ['timers', timerCount]].filter(([, number]) => number > 0)) {
      const id = `${kind} ${inbox}`;
      // the list may have shrunk since the user has paged
      const offset = Math.min(offsets.get(id) ?? 0, PAGE * Math.floor((total - 1) / PAGE));
      const answer = offset === 0 ? first : await page(offset);
      lists.push({ id, inbox, kind, total, offset, overdue: kind === 'timers' ? overdueTimers : 0, rows: answer.inboxes[inbox][kind] });
    }
  }
  return { ...first, lists: lists.sort((one, other) => one.id.localeCompare(other.id)) };
}

export function showKey() {
  if (!wanted) {
    return;
  }
  const work = shown && model.work.busiest.find((one) => one.key === shown.key && one.service === shown.service && !one.truncated && !one.wholeShard);
  put(byId('key-title'), wanted.key);
  put(byId('key-place'), shown && ['Its owner is ', ownerLabel(shown), '. ', work ? ['It is busy with ', h('code', {}, work.target), '.'] : 'It is not among the busiest keys.']);
  put(byId('key-figures'), work && figures(work));
  put(byId('key-note'), note());
  put(byId('key-parts'), shown && [values(), h('div', { class: 'stack' }, shown.lists.map(waiting), idleInboxes(),
    actions(h('div', { class: 'row' }, button('erase', 'Erase this key', () => eraseKey(shown)))))]);
}

function note() {
  if (permissions.seesData === false) {
    return h('div', { class: 'issue' }, h('div', {}, whoSeesData()));
  }
  if (problem) {
    return h('div', { class: 'issue bad' }, h('div', {}, shown ? outdated(problem) : `Could not load this key: ${problem}`));
  }
  if (!shown) {
    return h('p', { class: 'soft' }, 'Loading');
  }
  return !permissions.operator && h('p', { class: 'soft' }, 'Repairs need ', h('code', {}, 'sm.console.read-only=false'), '.');
}

function figures({ rate, waitMillis, runMillis, refused }) {
  const figure = (name, value, alarming) => h('div', { class: alarming && 'warn' }, h('dt', {}, name), h('dd', {}, value));
  return [figure('Per second', amount(rate)), figure('Waits', latency(waitMillis), waitMillis >= SLOW),
    figure('Runs', latency(runMillis), runMillis >= SLOW), figure('Refused', refused > 0 ? count(refused) : 'none', refused > 0)];
}

function values() {
  const states = Object.entries(shown.states).map(([state, found]) => ({ ...found, value: found.value ?? null, state, key: shown.key, service: shown.service }))
    .sort((one, other) => (one.value === null) - (other.value === null));
  return h('section', { class: 'card', id: 'values' }, h('div', { class: 'head' }, h('h2', {}, 'Values')),
    shown.statesError ? h('p', { class: 'empty', role: 'alert' }, h('em', { class: 'bad' }, `The owner returned no values: ${shown.statesError}`))
      : states.length === 0 && h('p', { class: 'empty' }, `The service ${shown.service} has no state.`),
    states.map(value));
}

function value(entry) {
  const absent = entry.value === null;
  return h('div', { class: 'state', 'data-state': entry.state },
    h('div', { class: 'row' }, h('h3', {}, entry.state), h('span', { class: 'pill idle' }, entry.durable ? 'durable' : 'write-behind'), absent && none('no value')),
    !absent && block(`Value in ${entry.state}`, indented(entry.value)),
    entry.truncated && h('p', {}, h('em', { class: 'warn' }, `Only the first ${count(entry.value.length)} characters are shown.`)),
    actions(h('div', { class: 'row' },
      button('set', absent ? 'Set' : entry.truncated ? 'Replace' : 'Edit', () => editValue(entry)),
      !absent && button('remove', 'Remove', () => removeValue(entry)),
      button('reload', 'Reload state', () => reloadState(entry)))));
}

function waiting({ id, inbox, kind, total, offset, overdue, rows }) {
  const timers = kind === 'timers';
  const turnTo = (next) => {
    offsets.set(id, next);
    refresh();
  };
  return h('section', { class: `card ${kind}`, 'data-inbox': inbox },
    h('div', { class: 'head' }, h('h2', {}, `${timers ? 'Timers' : 'Messages'} in ${inbox}`), h('p', { class: 'soft' }, count(total)),
      overdue > 0 && h('span', { class: 'pill warn' }, `${count(overdue)} overdue`)),
    h('div', { class: 'rows' },
      table([timers ? 'Name' : 'Position', 'Due', 'Payload', actions('Actions')], rows.map((row, place) => (timers ? timer(inbox, row) : message(inbox, row, offset + place)))),
      pager(offset, PAGE, total, turnTo)));
}

function timer(inbox, row) {
  const { key } = shown;
  const [retry] = messageButtons(inbox, row.id, key);
  return [row.name ? excerpt('Name of the timer', row.name) : none('unnamed'), due(row), content(row),
    [row.error && retry, button('cancel', 'Cancel', () => cancelTimer(inbox, key, row.name ?? ''))]];
}

const message = (inbox, row, place) => [count(place + 1), due(row), content(row), row.error && messageButtons(inbox, row.id, shown.key)];

function due(row) {
  const age = now() - Date.parse(row.due);
  return [h('time', { title: row.due }, clock(row.due, true)), ' ', h('span', { class: 'soft age' }, age > 0 ? `${duration(age)} ago` : `in ${duration(-age)}`)];
}

function content({ payload, truncated, error, attempts, nextAttempt, due: dueAt }) {
  const postponed = Date.parse(nextAttempt) > Math.max(now(), Date.parse(dueAt));
  return [excerpt(truncated ? 'Beginning of the payload' : 'Payload', payload && withEmoji(payload), indented),
    error && h('div', { class: 'error' }, excerpt('Error', error)),
    h('p', { class: 'soft' }, attempts > 0 && `Attempt ${count(attempts)} has failed. `, postponed && `Next attempt at ${clock(nextAttempt, true)}.`)];
}

function idleInboxes() {
  const idle = Object.keys(shown.inboxes).filter((inbox) => !shown.lists.some((one) => one.inbox === inbox));
  const text = `This key has no messages or timers in ${list(idle, 10)}.`;
  return idle.length > 0 && (shown.lists.length > 0 ? h('p', { class: 'soft' }, text)
    : h('section', { class: 'card' }, h('div', { class: 'head' }, h('h2', {}, 'Messages and timers')), h('p', { class: 'empty' }, text)));
}
