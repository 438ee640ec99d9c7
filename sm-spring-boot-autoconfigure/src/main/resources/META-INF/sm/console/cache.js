// The cache: its nodes with what they do, and keys on their way from node to node.
import { h, svg, byId, put, count, amount, percent, duration, list } from './dom.js';
import { model, now } from './model.js';
import { part, lacksKeys } from './verdict.js';
import { actions } from './operations.js';
import { planMigration, endMigration, abortMigration } from './migrations.js';

const MAX_NODES = 200;

const STABLE = 'STABLE';

export function showCache() {
  byId('to-cache').hidden = model.pools.length === 0;
  put(byId('cache'), model.pools.map(pool));
}

function pool(one) {
  const migration = model.migrations.find((each) => each.pool === one.name && each.phase !== STABLE && each.mode);
  const id = `pool-${one.name}`;
  return h('section', { class: `card pool${migration ? ' moves' : ''}`, 'data-pool': one.name, 'aria-label': `Cache pool ${one.name}` },
    h('div', {}, h('div', { class: 'head' }, h('h2', { id }, `Cache pool ${one.name}`), model.cutSince ? null : lacksKeys(one)
      ? h('em', { class: 'warn', css: { 'font-style': 'normal' } }, `${one.unserved > 0 ? part(one.unserved) : 'Some'} of the keys cannot be read`) : h('span', { class: 'soft' }, 'every key can be read'),
    !migration && canMigrate(one) && actions(h('button', { class: 'push', 'data-plan': one.name, onclick: () => planMigration(one.name) }, 'Plan a migration'))), nodes(one, migration)),
    migration ? moving(migration) : null);
}

// In a replicated pool, each node has all keys, so there is nothing to move.
const canMigrate = (one) => one.nodes.filter((node) => node.share === 1).length < 2 && model.migrations.some((each) => each.pool === one.name);

const progress = ({ moved, remaining }) => (remaining === null ? 0 : moved / Math.max(1, moved + remaining));

// While keys move, a node's share is what has arrived. It is unknown how far an aborted migration had come, so that shows where the keys return.
function shareOf(node, migration) {
  if (!migration) {
    return node.share;
  }
  const sum = (weights) => Object.values(weights).reduce((total, weight) => total + weight, 0) || 1;
  const from = (migration.from[node.name] ?? 0) / sum(migration.from);
  return from + ((migration.to[node.name] ?? 0) / sum(migration.to) - from) * (migration.aborting ? 1 : progress(migration));
}

function nodes(one, migration) {
  const all = [...one.nodes].sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true })).slice(0, MAX_NODES);
  const shares = all.map((node) => shareOf(node, migration));
  const most = Math.max(...shares, 0.01) * 1.35;
  const figures = all.map((node) => model.nodes.get(`${one.name}/${node.name}`) ?? {});
  return h('table', {}, h('thead', {}, h('tr', {}, h('th', {}, 'Node'), h('th', {}, 'Share of keys'),
    h('th', { class: 'n hide' }, 'Commands/s'), h('th', { class: 'n' }, 'p99'), h('th', {}))),
  h('tbody', {}, all.map((node, place) => h('tr', {}, h('td', {}, h('b', {}, node.name), ' ', h('span', { class: 'soft hide' }, figures[place].address ?? '')),
    h('td', {}, h('div', { class: 'share' }, h('div', { class: 'meter' }, h('i', { css: { width: `${100 * shares[place] / most}%` } })), percent(shares[place]))),
    h('td', { class: 'n hide' }, figures[place].commands ? amount(figures[place].commands) : '0'),
    h('td', { class: 'n' }, figures[place].p99 ? `${amount(figures[place].p99)} ms` : '\u2013'), h('td', { class: 'n' }, state(node, migration))))));
}

function state(node, migration) {
  if (model.cutSince) {
    return h('span', { class: 'pill warn' }, 'not known');
  }
  if (!node.up) {
    return h('span', { class: 'pill bad' }, 'does not respond');
  }
  const filling = migration && !migration.aborting && (migration.to[node.name] ?? 0) > (migration.from[node.name] ?? 0) && progress(migration) < 1;
  const returning = migration?.aborting && (migration.from[node.name] ?? 0) > (migration.to[node.name] ?? 0);
  const text = filling ? 'filling' : returning ? 'returning keys' : { SERVING: 'up', LEFT_ALONE: 'does not respond', CATCHING_UP: 'catching up', WARMING: 'warming' }[node.state] ?? 'up';
  return h('span', { class: text === 'up' ? 'pill' : 'pill warn' }, text);
}

// Of algorithms for which pairs are not known, what each node loses goes to those that gain.
function pairs(migration) {
  if (migration.flows.length > 0) {
    return migration.flows;
  }
  const sum = (weights) => Object.values(weights).reduce((total, weight) => total + weight, 0) || 1;
  const change = (name) => (migration.to[name] ?? 0) / sum(migration.to) - (migration.from[name] ?? 0) / sum(migration.from);
  const names = [...new Set([...Object.keys(migration.from), ...Object.keys(migration.to)])];
  const gains = names.filter((name) => change(name) > 0);
  const gained = gains.reduce((total, name) => total + change(name), 0) || 1;
  return names.filter((name) => change(name) < 0).flatMap((from) => gains.map((to) => ({ from, to, share: -change(from) * change(to) / gained })));
}

function title(moves) {
  const share = moves.reduce((total, move) => total + move.share, 0);
  const into = [...new Set(moves.map((move) => move.to))];
  const from = [...new Set(moves.map((move) => move.from))];
  const what = `Moving ${part(share).replace(/^[A-Z]/, (letter) => letter.toLowerCase())} of the keys`;
  return into.length === 0 ? 'Changing the placement of the keys' : into.length <= 2 ? `${what} to ${list(into)}` : from.length <= 2 ? `${what} off ${list(from)}` : what;
}

const isEnding = ({ phase }) => phase === 'CLOSED' || phase === 'NEW';

// What has happened, and what follows.
function report(migration) {
  const { moved, remaining, rate, aborting, problem } = migration;
  const counted = h('b', {}, `${count(moved)}${remaining === null ? '' : ` of ${count(moved + remaining)}`} keys moved${aborting ? ' back' : ''}.`);
  const estimate = remaining > 0 && rate > 0 && ` ${amount(rate)} per second, ${duration(1000 * remaining / rate)} left.`;
  if (problem) {
    return [h('b', {}, 'The migration has a problem: '), problem];
  }
  if (aborting) {
    return [counted, estimate, ' The pool returns to its former weights automatically.'];
  }
  if (isEnding(migration)) {
    return [h('b', {}, 'The migration is ending.'), ' The instances are switching to the new shares.'];
  }
  if (migration.phase !== 'RUN') {
    return [h('b', {}, 'The migration is starting.'), ' The nodes and the instances are being prepared.'];
  }
  if (remaining === 0) {
    return [h('b', {}, 'All keys have moved.'), ' End the migration to make the new shares final.'];
  }
  if (migration.mode === 'passive') {
    // Only the copying of an active migration or of an abort counts keys.
    return [h('b', {}, 'Values move when they are read or written.'), ' End the migration when the old ones have expired.'];
  }
  return [counted, remaining === null ? ' The keys are being counted.' : estimate];
}

function controls(migration) {
  const passive = migration.mode === 'passive';
  const mayEnd = migration.phase === 'RUN' && (passive || migration.remaining === 0);
  const mayAbort = !isEnding(migration) || (migration.phase === 'CLOSED' && !passive);
  return !migration.aborting && actions([
    mayAbort && h('button', { 'data-abort': migration.pool, onclick: () => abortMigration(migration) }, 'Abort'),
    !isEnding(migration) && h('button', {
      class: 'main', 'data-end': migration.pool, onclick: () => endMigration(migration),
      disabled: !mayEnd, title: !mayEnd && `Available when ${passive ? 'the migration has started' : 'all keys have moved'}`,
    }, 'End')]);
}

function moving(migration) {
  const moves = pairs(migration);
  return h('div', { class: 'migration' },
    h('div', { class: 'head' }, h('h2', {}, migration.aborting ? 'The migration is aborting' : title(moves)), migration.startedAt ? h('span', { class: 'soft push' }, `began ${duration(now() - migration.startedAt)} ago`) : null),
    flow(moves, migration.remaining !== 0 && !migration.problem),
    migration.remaining === null ? null : h('div', { class: 'done', role: 'progressbar', 'aria-valuenow': Math.round(100 * progress(migration)), 'aria-label': 'Keys moved' }, h('i', { css: { width: `${100 * progress(migration)}%` } })),
    h('div', { class: 'row' }, h('p', { class: 'soft' }, report(migration)), controls(migration)));
}

const WIDE = 620;

const HIGH = 150;

function flow(moves, runs) {
  const left = side(moves, 'from');
  const right = side(moves, 'to');
  const [x1, x2] = [78, WIDE - 110];
  const shown = moves.filter((move) => left.has(move.from) && right.has(move.to)).slice(0, 64);
  const bands = shown.map((move, place) => {
    const [from, to] = [left.get(move.from), right.get(move.to)];
    const [a, b] = [from.next(move.share), to.next(move.share)];
    const d = `M${x1} ${a.toFixed(1)}C${(x1 + x2) / 2} ${a.toFixed(1)} ${(x1 + x2) / 2} ${b.toFixed(1)} ${x2} ${b.toFixed(1)}`;
    return [svg('path', { class: 'band', d, 'stroke-width': Math.max(1, Math.min(from.size(move.share), to.size(move.share))).toFixed(1), 'stroke-opacity': (0.3 - 0.07 * (place % 3)).toFixed(2) }),
      runs && shown.length <= 16 ? svg('path', { class: 'keys', d }) : null];
  });
  const ends = (nodes, x, anchor, text, kind) => [...nodes].map(([name, node]) => [svg('rect', { class: kind, x, y: node.top.toFixed(1), width: 6, height: node.height.toFixed(1), rx: 2 }),
    node.height > 11 ? svg('text', { x: text, y: (node.top + node.height / 2 + (node.height > 26 ? -2 : 4)).toFixed(1), 'text-anchor': anchor }, name) : null,
    node.height > 26 ? svg('text', { class: 's', x: text, y: (node.top + node.height / 2 + 13).toFixed(1), 'text-anchor': anchor }, percent(node.share)) : null]);
  return svg('svg', { class: 'flow', viewBox: `0 0 ${WIDE} ${HIGH}`, role: 'img', 'aria-label': list(moves.map((move) => `${percent(move.share)} of the keys from ${move.from} to ${move.to}`), 8) },
    bands, ends(left, x1 - 6, 'end', x1 - 14, 'from'), ends(right, x2, 'start', x2 + 15, 'into'));
}

// The nodes of one side, each as high as its part of what moves.
function side(moves, end) {
  const shares = new Map();
  moves.forEach((move) => shares.set(move[end], (shares.get(move[end]) ?? 0) + move.share));
  const total = [...shares.values()].reduce((sum, share) => sum + share, 0) || 1;
  const gap = shares.size > 8 ? 2 : 14;
  const room = Math.max(20, Math.min(HIGH - 8 - gap * (shares.size - 1), end === 'to' ? 116 : HIGH));
  let top = (HIGH - room - gap * (shares.size - 1)) / 2;
  return new Map([...shares].sort(([one], [other]) => one.localeCompare(other, 'en', { numeric: true })).map(([name, share]) => {
    const node = { share, top, height: room * share / total, used: 0, size: (of) => room * of / total };
    node.next = (of) => {
      const middle = node.top + node.used + node.size(of) / 2;
      node.used += node.size(of);
      return middle;
    };
    top += node.height + gap;
    return [name, node];
  }));
}
