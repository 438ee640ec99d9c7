// The demo's panel in the console: the instances, with buttons to stop, unplug and start them.
import { h, byId, put, say } from './dom.js';
import { model, chosen, color } from './model.js';

const ACTIONS = {
  Start: { method: 'PUT', path: '', from: ['STOPPED', 'EXPIRED'] },
  Stop: { method: 'DELETE', path: '', from: ['RUNNING'] },
  Unplug: { method: 'PUT', path: '/unplug', from: ['RUNNING'] },
};

const NOTES = { UNPLUGGED: 'unplugged, not noticed yet', EXPIRED: 'unplugged, session expired' };

const list = h('ul', { onclick: press });

let peers = {};

function instance(id, up, note, buttons) {
  return h('li', { 'data-instance': id, class: up ? null : 'off' },
    h('i', { css: up && chosen() ? { background: color(chosen(), id) } : {} }),
    h('div', {}, h('b', {}, id), h('p', { class: 'soft', role: 'status' }, note)), buttons);
}

// not 'disabled', which would take the keyboard's focus away
const button = (action, id, state) => h('button', { class: 'main', 'aria-label': `${action} ${id}`, 'aria-disabled': String(!ACTIONS[action].from.includes(state)) }, action);

async function show() {
  const states = await fetch('peers').then((response) => (response.ok ? response.json() : null)).catch(() => null);
  peers = states ?? peers;
  put(list, instance(model.session?.participant ?? 'instance-1', states, states ? 'serves this page, so it stays' : 'no response'),
    Object.keys(peers).map((id) => {
      const state = states?.[id];
      const actions = peers[id] === 'RUNNING' || peers[id] === 'STOPPING' ? ['Stop', 'Unplug'] : ['Start'];
      return instance(id, state === 'RUNNING', NOTES[state] ?? state?.toLowerCase() ?? 'no response', actions.map((action) => button(action, id, state)));
    }));
}

async function press(event) {
  const pressed = event.target.closest('button[aria-disabled=false]');
  if (pressed) {
    const { method, path } = ACTIONS[pressed.textContent];
    const response = await fetch(`peers/${pressed.parentNode.dataset.instance}${path}`, { method }).catch(() => null);
    if (!response?.ok) {
      say(`Not done: ${response ? `status ${response.status}` : 'no response'}`, true);
    }
    await show();
  }
}

async function follow() {
  await show();
  setTimeout(follow, 500);
}

byId('verdict').before(h('section', { id: 'demo', class: 'card wide', 'aria-label': 'Demo' },
  h('div', {}, h('h2', {}, 'Stop or unplug an instance, and watch the takeover'), h('p', { class: 'soft' }, 'A demo: three Spring contexts in one JVM.')), list,
  h('p', { class: 'soft' }, h('b', {}, 'Stop'), ' hands the shards over first. ', h('b', {}, 'Unplug'), ' simulates the worst case, a lost host: requests and jobs wait until its session expires, for up to ten seconds. ',
    'A process that is only killed is replaced within about a second, as the tutorial shows. ',
    'A request that was running fails, and may or may not have counted. ',
    'No confirmed count is lost, because the cache nodes have it.')));
// the shards must be in sight of the buttons
byId('cache').after(byId('busiest'), byId('jobs'));
document.querySelector('nav').append(byId('to-busiest'), byId('to-jobs'));
follow();
