// The events: the entries of the timeline, the latest first.
import { h, byId, put, clock, duration, count, dialog, facts, choose, closeButton } from './dom.js';
import { get } from './api.js';
import { model, now, isSingleJobs } from './model.js';

const OF_A_PARTICIPANT = new Set(['PARTICIPANT', 'DRAIN', 'LOSS', 'ELECTION']);

const SAME_TIME = 10000;

let only = '';

export function prepareEvents() {
  byId('people').addEventListener('click', (event) => {
    const button = event.target.closest('button');
    if (button) {
      only = button.dataset.only;
      choose(byId('people'), button);
      showEvents();
    }
  });
  byId('timeline').addEventListener('click', (event) => {
    const number = event.target.closest('button')?.dataset.entry;
    if (number) {
      open(Number(number));
    }
  });
}

export function showEvents() {
  const entries = merged([...model.timeline.values()].filter((entry) => !only || entry.who)).reverse();
  put(byId('timeline'), entries.length > 0 ? entries.map((entry) => line(entry))
    : h('li', { class: 'soft' }, h('i', {}), h('div', {}, only ? 'No operator actions yet.' : 'Nothing has happened since this instance started.')));
}

// Each service reports by itself that a participant has come or gone. To a reader, that is one event.
function merged(entries) {
  const groups = [];
  for (const entry of entries) {
    const same = OF_A_PARTICIPANT.has(entry.kind) && groups.findLast((group) => what(group[0]) === what(entry));
    if (same && entry.at - same[0].at < SAME_TIME && same.every((one) => one.service !== entry.service)) {
      same.push(entry);
    }
    else {
      groups.push([entry]);
    }
  }
  return groups.map((group) => {
    const [first, ...others] = group.sort((one, other) => (other.kind === 'LOSS') - (one.kind === 'LOSS') || isSingleJobs(one.service) - isSingleJobs(other.service));
    return { ...first, text: [first, ...others.filter((one) => !isSingleJobs(one.service))].map((one) => one.text).join('. ') };
  });
}

// A service in which a lost participant had no shards takes the loss for a stop.
const what = (entry) => (entry.kind === 'LOSS' ? `${entry.subject} stopped` : entry.title);

function line(entry) {
  const runs = entry.until === 0;
  const level = { INFO: '', WARN: 'warn', ERROR: 'bad' }[entry.level];
  const moves = runs && entry.kind === 'DRAIN' && entry.done < entry.total;
  return h('li', { class: `${level}${runs ? ' now' : ''}` }, h('i', {}), h('div', {},
    h('div', { class: 'row' }, h('button', { class: 'plain', 'data-entry': entry.number }, entry.title), h('time', {}, runs && now() - entry.at < 60000 ? 'now' : clock(entry.at))),
    moves ? h('div', { class: 'done' }, h('i', { css: { width: `${100 * entry.done / entry.total}%` } })) : null,
    h('p', {}, text(entry, moves))));
}

function text(entry, moves) {
  const migration = entry.kind === 'MIGRATION' && !entry.until ? model.migrations.find((one) => one.pool === entry.subject) : null;
  const parts = [entry.text];
  if (migration) {
    const moved = migration.remaining === null ? `${count(migration.moved)} moved` : `${count(migration.moved)} of ${count(migration.moved + migration.remaining)} moved`;
    parts[0] = migration.aborting ? `Aborting, ${moved} back` : migration.mode === 'passive' ? 'Keys move when they are used' : moved;
  }
  else if (moves) {
    const left = entry.done > 0 ? (now() - entry.at) / entry.done * (entry.total - entry.done) : 0;
    parts[0] = `${count(entry.done)} of ${count(entry.total)} shards handed over${left > 0 ? `, about ${duration(left)} left` : ''}`;
  }
  if (entry.who) {
    parts.push(`Requested by ${entry.who}`);
  }
  return parts.filter(Boolean).join('. ');
}

async function open(number) {
  const { moves, problem } = await get('timeline', { entry: number }).catch((error) => ({ moves: [], problem: error.message }));
  const entry = model.timeline.get(number);
  dialog(entry.title, h('p', { class: 'soft' }, text(entry, false)),
    facts({ began: clock(entry.at, true), ended: entry.until ? clock(entry.until, true) : 'still in progress', 'longest gap': entry.gap ? duration(entry.gap) : null }),
    problem ? h('p', {}, h('em', { class: 'bad' }, `Could not load the details: ${problem}`)) : null,
    moves.length > 0 ? h('table', {}, h('thead', {}, h('tr', {}, ['Shard', 'From', 'To', 'Gap'].map((head) => h('th', { scope: 'col' }, head)))),
      h('tbody', {}, moves.map((move) => h('tr', { title: move.reason }, h('td', {}, h('b', {}, move.shard)), h('td', {}, move.from || 'none'), h('td', {}, move.to || 'none'), h('td', {}, move.gap ? duration(move.gap) : 'none'))))) : null,
    moves.length > 0 && entry.done > moves.length ? h('p', { class: 'soft' }, `The first ${count(moves.length)} of ${count(entry.done)}.`) : null,
    h('div', { class: 'acts end' }, closeButton()));
}
