// The repairs of a key. Each happens in a dialog, which no refresh touches: it keeps the operator's text, and the version
// of the value that the operator has seen.
import { h, byId, put, say, dialog, button, closeButton, block, shortened } from './dom.js';
import { get } from './api.js';
import { indented } from './json.js';
import { send, confirmFirst, explain } from './operations.js';

const UNREADABLE = 400;

// The value has changed, or its shard is moving.
const CONFLICT = 409;

export function editValue(entry) {
  // Saving the beginning of a cut value would destroy the rest, so the editor then starts empty.
  const editor = h('textarea', { rows: 12, spellcheck: 'false', autocomplete: 'off', 'aria-label': 'Value as JSON' },
    entry.value !== null && !entry.truncated && indented(entry.value));
  changeValue(entry, {
    title: `Value of ${shortened(entry.key)} in ${entry.state}`,
    body: [h('p', {}, entry.truncated && 'This value is too large to edit here. ', 'Enter the whole value as JSON. Saving it closes the live objects of this key.'), editor],
    label: 'Save', style: 'main', fields: () => ({ action: 'set', value: editor.value }), done: 'The value is saved',
  });
}

export function removeValue(entry) {
  changeValue(entry, {
    title: `Remove the value of ${shortened(entry.key)} in ${entry.state}?`,
    body: h('p', {}, 'This one value is deleted permanently, and the live objects of the key are closed. Its messages and timers stay.'),
    label: 'Remove', style: 'main danger', fields: () => ({ action: 'remove' }), done: 'The value is removed',
  });
}

// The dialog stays open after a refusal, so that nothing has to be typed again.
function changeValue({ service, state, key, version }, { title, body, label, style, fields, done }) {
  const refusal = h('div', { class: 'refusal', role: 'alert' });
  const cancel = closeButton('Cancel');
  let sending = false;

  async function submit(seenVersion, overwrite) {
    if (sending) {
      return;
    }
    sending = true;
    // A change can wait long behind the calls of a hot key, and nothing takes it back meanwhile.
    cancel.disabled = true;
    put(refusal, h('p', { class: 'soft' }, 'Waiting for the owner. The change has been sent, and cannot be cancelled.'));
    const error = await send({ ...fields(), service, state, key, version: seenVersion, overwrite }).then(() => null, (failure) => failure);
    const present = error?.status === CONFLICT && await presentValue();
    sending = cancel.disabled = false;
    // the operator may have closed this dialog meanwhile, and opened another
    const open = refusal.isConnected && byId('dialog').open;
    if (error && open) {
      put(refusal, h('p', { class: 'issue bad' }, reason(error)), present);
      refusal.scrollIntoView({ block: 'nearest' });
      return;
    }
    if (open) {
      byId('dialog').close();
    }
    say(error ? reason(error) : done, error !== null);
  }

  // Only the button below the newer value overwrites. An owner with an older sm does so only if the version is still right.
  async function presentValue() {
    const { states, statesError } = await get('keys', { service, key, limit: 1 }).catch((error) => ({ states: {}, statesError: error.message }));
    const present = states[state];
    if (present?.version === version) {
      return null;
    }
    return !present ? h('p', {}, `Could not load the current value: ${statesError}`) : [
      present.value ? [h('p', {}, present.truncated ? 'You would overwrite a newer value, which begins with:' : 'You would overwrite this newer value:'), block('Current value', indented(present.value))] : h('p', {}, 'The key has no value now.'),
      h('p', {}, `\u201c${label} anyway\u201d also replaces any change that the application makes until then.`),
      h('p', {}, button('overwrite', `${label} anyway`, () => submit(present.version, true)))];
  }

  dialog(title, body, refusal, h('div', { class: 'acts end' }, cancel, h('button', { class: style, onclick: () => submit(version) }, label)));
}

const reason = (error) => shortened(error.status === UNREADABLE ? `Nothing has changed: ${error.message}` : explain(error), 1000);

export function reloadState({ service, state }) {
  confirmFirst(`Reload the state ${state}?`,
    `Do this after a correction by SQL. The owners read the values of all keys of this state from the database again, and close all live objects of the service ${service}.`,
    'Reload', { action: 'reload', service, state }, `The state ${state} is reloaded`);
}

export function cancelTimer(inbox, key, timer) {
  confirmFirst(`Cancel the ${timer ? `timer ${shortened(timer)}` : 'unnamed timer'} of ${shortened(key)}?`, `The timer of this name is deleted permanently from the inbox ${inbox}, even if the application has just set it to another time.`,
    'Cancel the timer', { action: 'cancel', inbox, key, timer }, 'The timer is cancelled');
}

export function eraseKey({ service, key }) {
  confirmFirst(`Erase the key ${shortened(key)}?`,
    'Its values in all states, and its messages and timers in all inboxes, are deleted permanently, and its live objects are closed. The stored answers to its requests stay until they expire. The application\u2019s own tables are not touched.',
    'Erase the key', { action: 'erase', service, key }, 'The key is erased');
}
