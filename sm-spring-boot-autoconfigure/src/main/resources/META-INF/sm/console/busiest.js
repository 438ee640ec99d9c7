// The busiest keys of the last minute on all instances, and what the headline says about calls.
import { h, byId, put, table, none, outdated, count, plural, amount, latency, list } from './dom.js';
import { get, poll } from './api.js';
import { model } from './model.js';
import { keyLink, ownerLabel } from './links.js';
import { permissions, whoSeesData } from './operations.js';

const INTERVAL = 3000;

const FIRST_ROWS = 5;

// The time from which the server counts a call as slow.
export const SLOW = 1000;

// A start or a handoff delays a few calls, which must not raise an alarm.
const MIN_SLOW_CALLS = 5;

const MIN_SLOW_SHARE = 0.01;

let problem = null;

let expanded = false;

const timeOf = (key) => key.waitMillis + key.runMillis;

const troubles = (key) => key.refused + key.slow;

// The key with the highest measure, unless that is zero.
const worst = (measure) => model.work.busiest.filter(measure).sort((one, other) => measure(other) - measure(one))[0];

export function prepareBusiest(changed) {
  byId('busiest-more').addEventListener('click', () => {
    expanded = !expanded;
    showBusiest();
  });
  poll(INTERVAL, () => get('keys'), (work, failure) => {
    model.work = work ?? model.work;
    problem = failure;
    changed();
  });
}

export function showBusiest() {
  const { busiest, calls, missing } = model.work;
  byId('busiest').hidden = byId('to-busiest').hidden = busiest.length === 0 && calls.total === 0 && missing.length === 0 && !problem;
  put(byId('busiest-note'), outdated(problem) ?? ['in the last minute', missing.length > 0 && h('em', { class: 'warn' }, `, without ${list(missing)}, which did not respond`)]);
  byId('busiest-more').hidden = busiest.length <= FIRST_ROWS;
  put(byId('busiest-more'), expanded ? 'Show fewer' : `Show all ${busiest.length}`);
  // The short list has the three highest rates, and then prefers keys with trouble, because a key that is stuck has a low rate.
  const first = [...busiest.slice(0, 3), ...busiest.slice(3).sort((one, other) => troubles(other) - troubles(one))].slice(0, FIRST_ROWS);
  const keys = busiest.filter((key) => expanded || first.includes(key));
  const highest = Math.max(...busiest.map((key) => key.rate)) || 1;
  put(byId('busiest-list'), keys.length === 0 ? h('div', { class: 'empty' }, permissions.seesData ? 'No key is known to be busy.' : whoSeesData())
    : table(['Key', 'Method or inbox', 'Owner', 'Per second', 'Waits', 'Runs', 'Refused'], keys.map((key) => row(key, highest))));
}

const time = (millis) => h('span', { class: millis >= SLOW && 'pill warn' }, latency(millis));

const row = (key, highest) => [
  keyLink(key),
  h('code', { class: 'line', title: key.target }, key.target),
  ownerLabel(key),
  h('div', { class: 'share' }, h('span', {}, amount(key.rate)), h('div', { class: 'meter' }, h('i', { css: { width: `${100 * key.rate / highest}%` } }))),
  time(key.waitMillis),
  time(key.runMillis),
  key.refused > 0 ? h('span', { class: 'pill bad' }, count(key.refused)) : none(),
];

const named = (key) => (key.wholeShard ? `Shard ${key.key}` : ['Key ', keyLink(key)]);

const slowestKey = () => worst((key) => key.slow);

// A slow key counts even if the calls of all other keys far outnumber its own.
export function callsAreSlow() {
  const { slow, total } = model.work.calls;
  return slow >= MIN_SLOW_CALLS && (slow >= MIN_SLOW_SHARE * total || model.work.busiest.some((key) => key.slow >= MIN_SLOW_CALLS && timeOf(key) >= SLOW));
}

export function callIssues() {
  const { total, slow, refused, maxMillis } = model.work.calls;
  const mostRefused = worst((key) => key.refused);
  const slowest = slowestKey();
  return [
    refused > 0 && {
      level: 'bad', headline: `${plural(refused, 'call was', 'calls were')} refused.`, part: 'busiest',
      what: [h('b', {}, plural(refused, 'call')), ' did not run or timed out in the last minute.'],
      soft: mostRefused && [named(mostRefused), ` had ${count(mostRefused.refused)} of them.`],
    },
    callsAreSlow() && {
      level: '', headline: 'Calls are slow.', part: 'busiest',
      what: [h('b', {}, `${count(slow)} of ${plural(total, 'call')}`), ` in the last minute took 1 second or more, and the slowest took ${latency(maxMillis)}.`],
      soft: slowest && [named(slowest), ` had ${count(slowest.slow)} of them. Its work waits ${latency(slowest.waitMillis)} and runs ${latency(slowest.runMillis)} on average.`],
    },
  ].filter(Boolean);
}
