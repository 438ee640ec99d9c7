// The dialogs that begin, end and abort a migration. Each request has the version of the pool that the operator has seen, so
// the server rejects it if another operator was faster.
import { h, byId, put, say, dialog, button, closeButton, count, plural, amount, percent, list, shortened } from './dom.js';
import { model } from './model.js';
import { send, confirmFirst, explain } from './operations.js';

const MODES = {
  active: ['Active', 'sm copies all keys to their new nodes.'],
  passive: ['Passive', 'Only keys that are read or written move. The others are lost when you end the migration.'],
};

const MAX_MOVES = 20;

const stateOf = (pool) => model.migrations.find((one) => one.pool === pool);

const nodesOf = (weights) => Object.keys(weights).sort((one, other) => one.localeCompare(other, 'en', { numeric: true }));

// The operator may close a dialog, and open another, while its request is on its way.
const isShown = (element) => element.isConnected && byId('dialog').open;

const grid = (heads, rows) => h('table', {}, h('thead', {}, h('tr', {}, heads.map((head) => h('th', { scope: 'col' }, head)))),
  h('tbody', {}, rows.map((cells) => h('tr', {}, cells.map((cell) => h('td', {}, cell))))));

function refuse(place, text, remedy) {
  put(place, h('p', { class: 'issue bad' }, shortened(text, 1000)));
  place.append(remedy ?? '');
  place.scrollIntoView({ block: 'nearest' });
}

// An empty field does not mean 0, which would empty the node. And 1.000 means 1 to some people, and 1000 to others.
function weightOf(node, typed) {
  const text = typed.trim();
  if (!/^\+?\d+$/.test(text)) {
    throw new Error(text === '' ? `the weight of ${node} is missing. Enter 0 if the node should hold no keys`
      : `the weight of ${node} must be a whole number of 0 or more, in digits without separators (was '${shortened(text)}')`);
  }
  return Number(text);
}

export function planMigration(pool, entered = { weights: {}, mode: 'active' }) {
  const current = stateOf(pool).to;
  const fields = nodesOf(current).map((node) => [node,
    h('input', { value: String(entered.weights[node] ?? current[node]), inputmode: 'numeric', autocomplete: 'off', 'data-node': node, 'aria-label': `New weight of ${node}` })]);
  const refusal = h('div', { role: 'alert' });
  const submit = h('button', { class: 'main', type: 'submit' }, 'Show what moves');
  const form = h('form', { onsubmit: plan },
    grid(['Node', 'Weight', 'New weight'], fields.map(([node, field]) => [h('b', {}, node), String(current[node]), field])),
    h('div', { role: 'radiogroup', 'aria-label': 'Mode' }, Object.entries(MODES).map(([mode, [name, text]]) => h('label', {},
      h('input', { type: 'radio', name: 'mode', value: mode, checked: mode === entered.mode }), h('span', {}, h('b', {}, `${name}: `), text)))),
    refusal, h('div', { class: 'acts end' }, closeButton('Cancel'), submit));

  async function plan(event) {
    event.preventDefault();
    submit.disabled = true;
    put(refusal, h('p', { class: 'soft' }, 'Measuring the nodes.'));
    try {
      const seen = stateOf(pool);
      const weights = Object.fromEntries(fields.map(([node, field]) => [node, weightOf(node, field.value)]));
      if (seen.phase !== 'STABLE') {
        throw new Error(`a migration of pool ${pool} is already running`);
      }
      if (nodesOf(seen.to).every((node) => seen.to[node] === (weights[node] ?? 0))) {
        throw new Error(`pool ${pool} already has these weights`);
      }
      const request = { pool, version: seen.version, nodes: fields.map(([node]) => `${node}=${weights[node]}`).join(','), mode: form.elements.mode.value };
      const estimate = await send({ ...request, action: 'plan' });
      if (isShown(form)) {
        confirmPlan(request, seen.to, weights, estimate);
      }
    }
    catch (error) {
      refuse(refusal, `Not planned: ${error.message}`);
    }
    submit.disabled = false;
  }

  dialog(`Plan a migration of pool ${pool}`, h('p', {}, 'A node\u2019s share of the keys follows its weight, and a node with the weight 0 holds none. To add a node, first add it to the configuration of all instances.'), form);
  fields[0][1].focus();
}

function size(bytes) {
  const power = Math.min(4, Math.floor(Math.log10(Math.max(1, bytes)) / 3));
  return `${amount(bytes / 1000 ** power)} ${['bytes', 'kB', 'MB', 'GB', 'TB'][power]}`;
}

function summary({ share, keys, bytes }) {
  const volume = keys === null ? 'Their number is unknown, because a node has not reported its size.' : `That is about ${plural(keys, 'key')}${bytes === null ? '' : ` and ${size(bytes)}`}.`;
  return share === 0 ? h('b', {}, 'No key would move.') : [h('b', {}, `${percent(share)} of the keys would get another node.`), ` ${volume}`];
}

// Nothing of the request can be edited here, so what begins is what was planned.
function confirmPlan(request, before, weights, estimate) {
  const { pool, mode } = request;
  const { moves } = estimate;
  const nodes = nodesOf({ ...before, ...weights });
  const refusal = h('div', { role: 'alert' });
  const ownsAllKeys = h('input', { type: 'checkbox' });
  const back = button('back', 'Back', () => planMigration(pool, { weights, mode }));
  const buttons = [back, closeButton('Cancel'), h('button', { class: 'main', onclick: begin }, 'Begin')];

  async function begin() {
    if (estimate.needsOwnsAllKeys && !ownsAllKeys.checked) {
      const used = nodes.filter((node) => before[node] > 0 || weights[node] > 0);
      refuse(refusal, `Not done: pool '${pool}' has no 'key-prefix', so a migration would also move or delete other data on its old and new nodes, such as sessions.`,
        h('label', {}, ownsAllKeys, h('span', {}, `I confirm that ${list(used, 10)} hold no data other than the keys of this pool.`)));
      back.focus();
      return;
    }
    buttons.forEach((one) => { one.disabled = true; });
    put(refusal, h('p', { class: 'soft' }, 'Checking the nodes. The request has been sent, and cannot be cancelled.'));
    const error = await send({ ...request, action: 'begin', ownsAllKeys: ownsAllKeys.checked || undefined }).then(() => null, (failure) => failure);
    buttons.forEach((one) => { one.disabled = false; });
    if (error && isShown(refusal)) {
      refuse(refusal, explain(error));
      back.focus();
      return;
    }
    if (isShown(refusal)) {
      byId('dialog').close();
    }
    say(error ? explain(error) : `The migration of pool ${pool} has begun`, error !== null);
  }

  dialog(`Begin this migration of pool ${pool}?`, h('p', {}, summary(estimate)),
    grid(['Node', 'Weight', 'New weight'], nodes.map((node) => [h('b', {}, node), String(before[node] ?? 0), String(weights[node] ?? 0)])),
    moves.length > 0 && grid(['From', 'To', 'Share', 'Keys'], moves.slice(0, MAX_MOVES).map((move) => [move.from, move.to, percent(move.share), typeof move.keys === 'number' ? count(move.keys) : 'unknown'])),
    moves.length > MAX_MOVES && h('p', { class: 'soft' }, `These are the first ${MAX_MOVES} of ${count(moves.length)} pairs of nodes.`),
    h('p', {}, h('b', {}, `${MODES[mode][0]}: `), MODES[mode][1], ' You can abort the migration until you end it.'),
    refusal, h('div', { class: 'acts end' }, buttons));
  back.focus({ preventScroll: true });
}

export function endMigration({ pool, version, mode, share, to }) {
  const passive = mode === 'passive';
  const text = !passive ? 'The new shares become final. Keys are no longer read from their old nodes.'
    : [h('b', {}, 'The keys that have not moved are lost permanently.'), ` This passive migration gives ${percent(share)} of the keys another node, but has moved only those that were read or written.`,
      ' The others become misses, and sm deletes them from their old nodes. To keep them, abort this migration, and begin an active one.'];
  const done = (now) => (now.aborting || nodesOf(to).some((node) => to[node] !== (now.to[node] ?? 0)) ? `The migration of pool ${pool} was aborted meanwhile`
    : now.phase === 'STABLE' ? `Pool ${pool} has its new shares` : `The migration of pool ${pool} is ending`);
  confirmFirst(`End the migration of pool ${pool}?`, text, passive ? 'End and lose the keys' : 'End', { action: 'end', pool, version }, done, passive);
}

export function abortMigration({ pool, version }) {
  confirmFirst(`Abort the migration of pool ${pool}?`, 'The keys that have moved return to their old nodes, and all keys stay readable meanwhile. The migration then ends automatically. After that, you can begin another one.',
    'Abort', { action: 'abort', pool, version }, (now) => `The migration of pool ${pool} ${now.phase === 'STABLE' ? 'is aborted' : 'is aborting'}`);
}
