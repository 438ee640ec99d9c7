// The demo's panel in the console: the instances, with buttons to stop and start them.
import { h, byId, put, say } from './dom.js';
import { model, chosen, color } from './model.js';

const LABELS = { RUNNING: 'Stop', STOPPING: 'Stop', STOPPED: 'Start', STARTING: 'Start' };

const list = h('ul', { onclick: press });

let peers = {};

function instance(id, up, note, button) {
  return h('li', { 'data-instance': id, class: up ? null : 'off' },
    h('i', { css: up && chosen() ? { background: color(chosen(), id) } : {} }),
    h('div', {}, h('b', {}, id), h('p', { class: 'soft', role: 'status' }, note)), button);
}

async function show() {
  const states = await fetch('peers').then((response) => (response.ok ? response.json() : null)).catch(() => null);
  peers = states ?? peers;
  put(list, instance(model.session?.participant ?? 'instance-1', states, states ? 'serves this page, so it stays' : 'no response'),
    Object.keys(peers).map((id) => {
      const state = states?.[id];
      // not 'disabled', which would take the keyboard's focus away
      return instance(id, state === 'RUNNING', state?.toLowerCase() ?? 'no response',
        h('button', { class: 'main', 'aria-label': `${LABELS[peers[id]]} ${id}`, 'aria-disabled': String(state !== 'RUNNING' && state !== 'STOPPED') }, LABELS[peers[id]]));
    }));
}

async function press(event) {
  const id = event.target.closest('button[aria-disabled=false]')?.parentNode.dataset.instance;
  if (id) {
    const response = await fetch(`peers/${id}`, { method: peers[id] === 'RUNNING' ? 'DELETE' : 'PUT' }).catch(() => null);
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
  h('div', {}, h('h2', {}, 'Stop an instance, and watch the others take over'), h('p', { class: 'soft' }, 'A demo: three Spring contexts in one JVM.')), list));
// the shards must be in sight of the buttons
byId('cache').after(byId('jobs'));
document.querySelector('nav').append(byId('to-jobs'));
follow();
