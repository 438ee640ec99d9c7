// Inboxes, their messages that fail, and the rows of inboxes and states that no instance declares.
import { h, byId, put, table, button, none, outdated, excerpt, count, plural, clock, duration } from './dom.js';
import { get, poll } from './api.js';
import { model } from './model.js';
import { keyLink } from './links.js';
import { permissions, actions, whoSeesData, changeMessage, changeFailures, discardOrphan } from './operations.js';

const INTERVAL = 4000;

// The server cuts the key of a failure at this length.
const MAX_KEY_LENGTH = 1024;

const FIRST_ROWS = 5;

let inboxes = [];

let orphans = [];

let problem = null;

let expanded = false;

const totalFailing = () => inboxes.reduce((sum, one) => sum + one.failing, 0);

const linkTo = (key) => keyLink({ key, truncated: key.length >= MAX_KEY_LENGTH });

export function prepareInboxes(changed) {
  byId('failures-more').addEventListener('click', () => {
    expanded = !expanded;
    showInboxes();
  });
  poll(INTERVAL, () => get('inboxes'), (body, failure) => {
    inboxes = body?.inboxes ?? inboxes;
    orphans = body?.orphans ?? orphans;
    problem = failure;
    changed();
  });
}

export function showInboxes() {
  byId('inboxes').hidden = byId('to-inboxes').hidden = inboxes.length === 0 && orphans.length === 0 && !problem;
  put(byId('inboxes-note'), outdated(problem));
  put(byId('inbox-list'), table(['Inbox', 'Failing', 'Due', 'Oldest due', 'Later timers', 'Busy workers on this instance', totalFailing() > 0 && actions('Actions')], inboxes.map(summary)));
  showFailures();
  byId('orphans').hidden = orphans.length === 0;
  put(byId('orphan-list'), table(['Name', 'Kind', 'Service', 'Rows', actions('Actions')], orphans.map(orphan)));
}

function showFailures() {
  const groups = inboxes.flatMap(({ inbox, errors }) => errors.map((group) => errorGroup(inbox, group)));
  const failures = inboxes.flatMap(({ inbox, failures: some }) => some.map((one) => ({ ...one, inbox })))
    .sort((one, other) => new Date(one.due) - new Date(other.due));
  const shown = failures.slice(0, expanded ? Infinity : FIRST_ROWS);
  byId('failures').hidden = failures.length === 0;
  put(byId('errors-note'), !permissions.seesData && whoSeesData());
  put(byId('inbox-errors'), table(['Inbox', 'Messages', 'Error', actions('Actions')], groups));
  put(byId('failures-note'), totalFailing() > shown.length && `the oldest ${count(shown.length)} of ${count(totalFailing())}`);
  byId('failures-more').hidden = failures.length <= FIRST_ROWS;
  put(byId('failures-more'), expanded ? 'Show fewer' : 'Show more');
  put(byId('inbox-failures'), table(['Key', 'Inbox', 'Attempts', 'Last error', 'Next attempt', actions('Actions')], shown.map(failure)));
}

const bulkButtons = (which, inbox, number, version, group) => [
  button('retry', `Retry ${which}`, () => changeFailures('retry', inbox, number, version, group)),
  button('discard', `Discard ${which}`, () => changeFailures('discard', inbox, number, version, group)),
];

export const messageButtons = (inbox, id, key) => [
  button('retry', 'Retry', () => changeMessage('retry', inbox, id, key)),
  button('discard', 'Discard', () => changeMessage('discard', inbox, id, key)),
];

const summary = (one) => [
  one.inbox,
  one.failing > 0 ? h('span', { class: 'pill bad' }, count(one.failing)) : none(),
  count(one.due),
  one.due > 0 ? h('span', { class: one.overdue && 'pill warn' }, duration(one.oldestAgeMillis)) : none(),
  count(one.laterTimers),
  `${count(one.workers.busy)} of ${count(one.workers.total)} ${one.workers.shared ? 'shared' : 'own'}`,
  one.failing > 0 && bulkButtons('all', one.inbox, one.failing, one.version),
];

const errorGroup = (inbox, group) => [
  inbox, h('span', { class: 'pill bad' }, count(group.count)), excerpt('Error', group.error), bulkButtons('these', inbox, group.count, group.version, group),
];

const failure = ({ inbox, id, key, timer, attempts, error, nextAttempt }) => [
  typeof key === 'string' ? linkTo(key) : none('hidden'),
  timer ? `${inbox} (timer)` : inbox,
  count(attempts),
  excerpt('Error', error),
  clock(nextAttempt, true),
  messageButtons(inbox, id, key),
];

const orphan = ({ kind, service, name, rows }) => [
  name, kind, service, count(rows), kind === 'inbox' && service === model.hello?.service ? button('discard', 'Discard all', () => discardOrphan(name, rows)) : none('only by SQL'),
];

export const inboxIssues = () => [...inboxes.filter((one) => one.overdue).map(overdueIssue), ...inboxes.filter((one) => one.failing > 0).map(failingIssue)];

const failingIssue = ({ inbox, failing, due }) => ({
  level: '', headline: `${plural(totalFailing(), 'message is', 'messages are')} failing.`, part: 'failures',
  what: [h('b', {}, `Inbox ${inbox}`), ` fails for ${plural(failing, 'message')}.`, due > failing && ` ${plural(due - failing, 'more is', 'more are')} due.`],
  soft: 'Later messages of the same key wait. All other keys continue.',
});

function overdueIssue({ inbox, due, oldestAgeMillis, overdue: { key, ageMillis } }) {
  return {
    level: '', headline: 'Messages are overdue.', part: 'inboxes',
    what: [h('b', {}, `Inbox ${inbox}`), ` has ${plural(due, 'message or timer', 'messages or timers')} due, the oldest for ${duration(oldestAgeMillis)}.`],
    soft: [key && ['Key ', linkTo(key), ` has waited for ${duration(ageMillis)} without a failure. `], 'The listener hangs or does not keep up, or a shard has no owner.'],
  };
}
