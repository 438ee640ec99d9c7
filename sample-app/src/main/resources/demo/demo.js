// The demo's panel in the console: four things to try, and the buttons that they need.
import { h, byId, put, say } from './dom.js';
import { model, chosen, color } from './model.js';

const INSTANCE_NOTES = { UNPLUGGED: 'unplugged, not noticed yet', EXPIRED: 'unplugged, session expired' };

const MAILBOX_NOTES = { FULL: 'The mailbox is full.', EMPTY: 'Now press Retry.', DELIVERED: 'The mail has arrived.' };

const steps = h('ol');

// The last answer of the server, which stays when it no longer responds.
let status = { peers: {} };

let responds = false;

const link = (href, text) => h('a', { href }, text);

const bold = (text) => h('b', {}, text);

const note = (text) => h('p', { class: 'soft', role: 'status' }, responds ? text : 'no response');

const step = (id, title, text, controls) => h('li', { id }, h('h3', {}, title), h('p', { class: 'soft' }, text), controls);

// Uses aria-disabled, because 'disabled' would take the keyboard's focus away.
function button(text, possible, action, label = text) {
  const enabled = responds && possible;
  return h('button', { class: 'main', 'aria-label': label, 'aria-disabled': String(!enabled), onclick: enabled ? action : null }, text);
}

async function send(method, path) {
  const response = await fetch(`demo/${path}`, { method }).catch(() => null);
  if (!response?.ok) {
    say(`Not done: ${response ? await response.text() : 'no response'}`, true);
  }
  await refresh();
}

const hotKeyStep = () => step('demo-key', 'Find the hot key',
  ['One package gets most downloads. Click it in ', link('#busiest', 'Busiest keys'), ' to see its owner, and watch its state change.']);

const messageStep = () => step('demo-message', 'Retry the message',
  ['See why a ', link('#key=left-pad', 'mail for left-pad'), ' fails. Remove the cause, and press ', bold('Retry'), ' beside the mail, or sm retries within 5 minutes.'],
  h('div', { class: 'control' }, note(MAILBOX_NOTES[status.mailbox]), button('Empty mailbox', status.mailbox === 'FULL', () => send('DELETE', 'mails'))));

const instanceStep = () => step('demo-instances', 'Stop an instance',
  [bold('Stop'), ' hands its ', link('#top', 'shards'), ' over. ', bold('Unplug'), ' simulates a lost host, which sm notices only after 10 seconds. Then watch ', bold('Longest gap'), ' and ', bold('Keys served'), '. No data is lost.'],
  Object.entries(status.peers).map(([id, state]) => instance(id, state)));

function instance(id, state) {
  const running = responds && state === 'RUNNING';
  const action = (text, possible, method, path = '') => button(text, possible, () => send(method, `peers/${id}${path}`), `${text} ${id}`);
  return h('div', { 'data-instance': id, class: running ? 'control' : 'control off' },
    h('i', { css: running && chosen() ? { background: color(chosen(), id) } : {} }), bold(id), note(INSTANCE_NOTES[state] ?? state.toLowerCase()),
    ['RUNNING', 'STOPPING'].includes(state)
      ? [action('Stop', running, 'DELETE'), action('Unplug', running, 'PUT', '/unplug')]
      : action('Start', ['STOPPED', 'EXPIRED'].includes(state), 'PUT'));
}

function cacheStep() {
  const nodes = model.pools[0]?.nodes.filter((node) => node.share > 0) ?? [];
  const added = nodes.some((node) => node.name === 'n4');
  const migrating = model.migrations.some((migration) => migration.phase !== 'STABLE');
  const migrate = async () => {
    await send(added ? 'DELETE' : 'PUT', 'nodes/n4');
    location.assign('#cache');
  };
  return step('demo-cache', 'Add a cache node',
    ['Add a node to the ', link('#cache', 'cache'), ' while it is in use. Press ', bold('End'), ' there when the keys have moved.'],
    h('div', { class: 'control' }, note(migrating ? 'migrating' : `${nodes.length} nodes`), button(added ? 'Remove n4' : 'Add n4', nodes.length > 0 && !migrating, migrate)));
}

async function refresh() {
  const answer = await fetch('demo').then((response) => (response.ok ? response.json() : null)).catch(() => null);
  responds = answer !== null;
  status = answer ?? status;
  put(steps, hotKeyStep(), messageStep(), instanceStep(), cacheStep());
}

async function follow() {
  await refresh();
  setTimeout(follow, 500);
}

byId('verdict').before(h('section', { id: 'demo', class: 'card wide', 'aria-label': 'Demo' },
  h('div', {}, h('h2', {}, 'Four things to try'), ' ',
    h('span', { class: 'soft' }, 'Three instances in one JVM count the downloads of packages. The first serves this page, so you cannot stop it.')), steps));
// The shards come first, so that they are in sight of Stop and Unplug.
byId('top').append(...['busiest', 'cache', 'inboxes', 'jobs'].map(byId));
document.querySelector('nav').append(...['to-busiest', 'to-cache', 'to-inboxes', 'to-jobs'].map(byId));
follow();
