// What the user may do, and the questions before it is done.
import { h, say, dialog, closeButton, block, count, plural, shortened, shards as some, duration, byId } from './dom.js';
import { get, bodyOf, refreshAll } from './api.js';
import { model } from './model.js';

// These actions delete something permanently.
const DESTRUCTIVE = new Set(['discard', 'cancel', 'erase']);

// Retrying or discarding a large backlog can take minutes.
const LONGEST_OPERATION = 600000;

const TOKEN_REFUSED = 'Spring Security has refused the request. Behind a load balancer without sticky or shared sessions, keep the CSRF token in a cookie';

// seesData is null until the server has answered.
export const permissions = { operator: false, seesData: null };

// Leaves out what only an operator can use.
export const actions = (content) => permissions.operator && content;

export const whoSeesData = () => ['Only operators see keys, values and payloads. You need the operator\u2019s role, by default ', h('code', {}, 'SM_OPERATOR'),
  ', or without Spring Security ', h('code', {}, 'sm.console.read-only=false'), '.'];

export async function loadPermissions() {
  await get('permissions').then((body) => Object.assign(permissions, body), (error) => say(`Could not load your permissions: ${error.message}`, true));
}

function post(request, token) {
  const headers = { 'Content-Type': 'application/json', 'X-Sm-Console': '1' };
  if (permissions.csrfHeader) {
    headers[permissions.csrfHeader] = token;
  }
  return fetch('api/operations', { method: 'POST', headers, body: JSON.stringify(request) }).catch(() => null);
}

export async function send(request) {
  // each login changes the token
  await loadPermissions();
  let response = await post(request, permissions.csrfToken);
  // Spring Security's csrf.spa() accepts only the token in its cookie
  const cookie = document.cookie.match(/(?:^|; )XSRF-TOKEN=([^;]+)/);
  if (response?.status === 403 && cookie) {
    response = await post(request, cookie[1]);
  }
  // An operator is turned away if the token belongs to a session on another instance, and Spring Security says only "Forbidden".
  if (permissions.operator && permissions.csrfHeader && [401, 403].includes(response?.status)) {
    throw Object.assign(new Error(TOKEN_REFUSED), { status: response.status });
  }
  return bodyOf(response).finally(refreshAll);
}

// Only a refusal proves that nothing has changed. After a timeout, for example, the change may have been made.
export const explain = (error) => `${error.status < 500 ? 'Not done' : 'Not confirmed, so check the result'}: ${error.message}`;

// done is a text, or a function that makes one from the answer.
async function operate(request, done) {
  byId('dialog').close();
  say('Working on it', false, LONGEST_OPERATION);
  try {
    const answer = await send(request);
    say(typeof done === 'function' ? done(answer) : done);
  }
  catch (error) {
    say(explain(error), true);
  }
}

export function confirmFirst(title, text, label, request, done, destructive = DESTRUCTIVE.has(request.action)) {
  dialog(title, h('p', {}, text), h('div', { class: 'acts end' }, closeButton(DESTRUCTIVE.has(request.action) ? 'Keep' : 'Cancel'),
    h('button', { class: destructive ? 'main danger' : 'main', onclick: () => operate(request, done) }, label)));
}

// How long a shard took in the last moves that were seen.
function guess(number) {
  const last = [...model.timeline.values()].findLast((entry) => entry.kind === 'MOVES' && entry.until && entry.done > 3);
  return last ? `, about ${duration(Math.max(1000, (last.until - last.at) / last.done * number))}` : '';
}

export function drain(service, participant) {
  const others = service.participants.filter((one) => one.id !== participant.id && one.state !== 'DRAINING').length;
  const number = service.held.get(participant.id)?.length ?? 0;
  const text = others === 0 ? 'No other participant can take its shards. They stay here until one starts.'
    : `Its ${some(number)} ${number === 1 ? 'goes' : 'go'} to ${others === 1 ? 'the other participant' : `${others} others`}${guess(number)}. It gets none until you resume it.`;
  confirmFirst(`Drain ${participant.id}?`, text, 'Drain', { action: 'drain', service: service.name, participant: participant.id }, `Draining ${participant.id}`);
}

export function resume(service, participant) {
  confirmFirst(`Resume ${participant.id}?`, 'It gets its share of the shards again.', 'Resume', { action: 'resume', service: service.name, participant: participant.id }, `${participant.id} can take shards again`);
}

export function move(service, shard, participant) {
  confirmFirst(`Move shard ${shard.id} to ${participant}?`, `${participant} prepares it first. ${shard.owner ? `Then ${shard.owner} drops it and` : 'Then'} ${participant} adds it. It stays there if possible.`, 'Move',
    { action: 'move', service: service.name, shard: shard.id, participant }, `The move of shard ${shard.id} to ${participant} is requested`);
}

export function changeJob(action, job, shard) {
  const what = shard === undefined ? job : `${job} for shard ${shard}`;
  const [label, title, text, done] = {
    run: ['Run now', `Run ${what} now?`, `It runs once${shard === undefined ? ' for each of its shards' : ''}, even if it is paused. A run in progress ends first.`, `${what} will run`],
    pause: ['Pause', `Pause ${what}?`, 'Runs in progress continue. No scheduled run starts until you resume it, even after a restart.', `${what} is paused`],
    resume: ['Resume', `Resume ${what}?`, 'It runs on its schedule again. Cron times that passed during the pause are skipped.', `${what} is resumed`],
  }[action];
  confirmFirst(title, text, label, { action, job, shard, all: shard === undefined }, done);
}

export function changeMessage(action, inbox, id, key) {
  const [label, text, done] = {
    retry: ['Retry', 'Retries the message now, instead of waiting for its backoff.', 'The message will be retried'],
    discard: ['Discard', 'Deletes the message permanently. The later messages of its key are then delivered.', 'The message is discarded'],
  }[action];
  confirmFirst(`${label} the message for ${shortened(key)} in ${inbox}?`, text, label, { action, inbox, id }, done);
}

// Changes the failures of one group, or without a group all of the inbox.
export function changeFailures(action, inbox, number, version, group) {
  const [label, text, done] = {
    retry: ['Retry', 'Retries the messages now, instead of waiting for their backoff.', ['message will be retried', 'messages will be retried']],
    discard: ['Discard', 'Deletes the messages permanently. The later messages of their keys are then delivered.', ['message is discarded', 'messages are discarded']],
  }[action];
  const which = group ? { group: group.group } : { all: true };
  // Without the version, a discard would also delete the messages that begin to fail while the question is open.
  const seen = action === 'discard' && { version };
  confirmFirst(`${label} ${plural(number, 'failing message')} in ${inbox}?`, [text, group && [' This is only for the error:', block('Error', group.error)]], `${label} ${count(number)}`,
    { action, inbox, ...which, ...seen }, (answer) => plural(answer.count, ...done));
}

export function discardOrphan(inbox, rows) {
  confirmFirst(`Discard ${plural(rows, 'row')} of ${inbox}?`, 'All its messages and timers are deleted permanently. If you keep them, a release that declares this inbox can still deliver them.',
    `Discard ${count(rows)}`, { action: 'discard', inbox, all: true, version: rows }, (answer) => `${plural(answer.count, 'row is', 'rows are')} discarded`);
}
