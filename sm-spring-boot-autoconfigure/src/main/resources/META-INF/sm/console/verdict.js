// Is the work being done? A headline, the causes if not, and the last minutes in a few figures.
import { h, svg, byId, put, count, clock, duration, latency, list, percent, shards as some, dialog, facts, closeButton } from './dom.js';
import { model, services, now, isSingleJobs, missing, HANDOFF } from './model.js';
import { callIssues, callsAreSlow } from './busiest.js';
import { jobIssues, jobsAre } from './jobs.js';
import { inboxIssues } from './inboxes.js';

const MAX_ISSUES = 4;

const SAMPLE_MILLIS = 5000;

export function showVerdict() {
  if (!model.session) {
    if (model.cutSince) {
      put(document.querySelector('.says'), h('em', { class: 'bad' }, 'This page cannot connect to the application.'), ' It keeps trying.');
    }
    return;
  }
  const says = verdict();
  const place = document.querySelector('.says');
  place.className = `says ${says.level}`;
  put(place, says.text);
  put(byId('issues'), says.calm && h('p', { class: 'soft' }, says.calm), says.issues.slice(0, MAX_ISSUES).map(issue),
    says.issues.length > MAX_ISSUES && h('p', { class: 'soft' }, `${count(says.issues.length - MAX_ISSUES)} more of them below`));
  figures();
}

// An issue of the work also has a headline, and the id of the part of the page that shows its cause.
function issue({ level, what, code, soft, links, part: id, details = id && (() => byId(id).scrollIntoView()) }) {
  return h('div', { class: `issue ${level}` }, h('div', {}, what, code ? [' ', h('code', {}, code)] : null, soft ? [h('br', {}), h('span', { class: 'soft' }, soft)] : null, links ?? null),
    details ? h('div', { class: 'acts' }, h('button', { onclick: details }, 'Details')) : null);
}

function verdict() {
  const sharded = services().filter((service) => !isSingleJobs(service.name));
  const total = sharded.reduce((sum, service) => sum + service.shards.size, 0);
  if (model.cutSince) {
    return cutOff();
  }
  const issues = [...controllers(), ...nodes(), ...migrations()];
  if (!model.session.valid) {
    return storeAway(issues);
  }
  const unserved = sharded.reduce((sum, service) => sum + missing(service).length, 0);
  const causes = services().flatMap((service) => byReason(service, missing(service)));
  const work = [...callIssues(), ...inboxIssues(), ...jobIssues()];
  const all = [...causes, ...issues, ...work];
  const keys = unreadable();
  const singleJobs = services().find((service) => isSingleJobs(service.name));
  const troubles = headlines(work, singleJobs ? missing(singleJobs).length : 0);
  if (total === 0 && keys.nodes.length === 0) {
    const hasJobs = singleJobs?.shards.size > 0;
    const onlyCache = model.pools.length > 0 && services().every((service) => service.participants.length === 0);
    const fine = hasJobs ? 'Every job has an owner.' : onlyCache ? 'Every cached key can be read.' : 'There are no shards yet.';
    return { level: troubles ? 'warn' : '', text: troubles ?? fine, issues: all, calm: all.length === 0 && !onlyCache ? people() : null };
  }
  if (total > 0 && unserved === total) {
    return { level: 'bad', text: [h('em', {}, 'No shard is served.'), ` ${model.services.size === 1 && services()[0].participants.length === 0 ? 'There is no participant.' : ''}`], issues: all };
  }
  if (unserved > 0) {
    return { level: 'warn', text: [`${count(total - unserved)} of ${some(total)} are served. `, h('em', {}, unserved === 1 ? '1 is not.' : `${count(unserved)} are not.`), troubles && [' ', troubles]], issues: all };
  }
  if (keys.nodes.length > 0) {
    return { level: 'warn', text: [total > 0 && 'All shards are served. ', h('em', {}, `${keys.share > 0 ? part(keys.share) : 'Some'} of the cached keys cannot be read`), `: ${list(keys.nodes)} ${keys.nodes.length === 1 ? 'does' : 'do'} not respond.`, troubles && [' ', troubles]], issues: all };
  }
  const served = total === 1 ? 'The only shard is served.' : `All ${some(total)} are served.`;
  if (troubles) {
    return { level: 'warn', text: troubles, issues: all, calm: `${served} ${people()}` };
  }
  return { level: '', text: served, issues: all, calm: all.length === 0 ? people() : null };
}

// One link for each kind of trouble with the work, or null if there is none.
function headlines(work, jobsWithoutOwner) {
  const parts = new Map(work.map((one) => [one.headline, one.part]));
  if (jobsWithoutOwner > 0) {
    parts.set(jobsAre(jobsWithoutOwner, 'without an owner'), 'owners');
  }
  return parts.size === 0 ? null : h('em', {}, [...parts].map(([headline, id], place) => [place > 0 && ' ', h('a', { href: `#${id}` }, headline)]));
}

function cutOff() {
  const here = model.session.participant;
  const others = [...new Map(services().flatMap((service) => service.participants)
    .filter((one) => one.id !== here && /^https?:/.test(one.address ?? '')).map((one) => [one.id, one])).values()].slice(0, 4);
  return {
    level: 'bad', text: [h('em', {}, `Lost the connection to ${here}.`), ` The page shows the state at ${clock(model.cutSince, true)}.`],
    issues: others.length === 0 ? [] : [{ level: 'bad', what: 'Reconnecting. Other instances may have newer data: ', links: others.map((one, place) => [place ? ', ' : '', h('a', { href: new URL(location.pathname, one.address).href }, one.id)]) }],
  };
}

function storeAway(issues) {
  const { participant, store, respondedAt, error, affinity } = model.session;
  const silent = respondedAt ? `last responded ${duration(now() - respondedAt)} ago` : 'has not responded yet';
  const what = [h('b', {}, `The coordination store (${store})`), ` ${silent}${error ? ':' : ''}`];
  if (affinity) {
    return { level: 'warn', text: [h('em', {}, 'The coordination store does not respond.'), ' Shards stay where they are.'], issues: [{ level: '', what, code: error, soft: 'Nothing moves until it responds. This page shows the last known state.' }, ...issues] };
  }
  return {
    level: 'bad', text: [h('em', {}, 'No shard is served here.'), ' The coordination store does not respond.'],
    issues: [{ level: 'bad', what, code: error, soft: `${participant} released its shards when its session expired. It takes shards again when the store responds. The state of other participants is unknown here.` }, ...issues],
  };
}

function byReason(service, unserved) {
  const groups = new Map();
  for (const shard of unserved) {
    const known = groups.get(shard.reason) ?? [];
    known.push(shard);
    groups.set(shard.reason, known);
  }
  return [...groups].map(([reason, shards]) => {
    const failed = shards.every((shard) => shard.state === 'F');
    const since = Math.min(...[...model.timeline.values()].filter((entry) => entry.kind === 'NOT_SERVED' && entry.service === service.name && !entry.until).map((entry) => entry.at), Infinity);
    return {
      level: '', what: [h('b', {}, `${service.name} ${list(shards.map((shard) => shard.id))}`), failed ? ` ${shards.length === 1 ? 'is' : 'are'} failing:` : shards.length === 1 ? ' has no owner:' : ' have no owner:'],
      code: reason || 'no reason is known yet',
      soft: [since < Infinity ? `This began ${duration(now() - since)} ago.` : '', failed ? "sm retries automatically. The owner's log has the message." : ''].join(' ').trim(),
      details: () => dialog(`${service.name}: ${some(shards.length)} not served`, h('p', {}, h('code', {}, reason || 'no reason is known yet')),
        facts({ shards: list(shards.map((shard) => shard.id), 200) }), h('div', { class: 'acts end' }, closeButton())),
    };
  });
}

function controllers() {
  return services().filter((service) => service.controller === null && service.participants.length > 0 && service.shards.size > 0 && !service.fresh)
    .map((service) => ({ level: '', what: [h('b', {}, `${service.name} has no controller.`), ' Shards stay where they are until there is one.'], soft: 'A participant becomes the controller within the session TTL.' }));
}

const down = () => model.pools.flatMap((pool) => pool.nodes.filter((node) => !node.up).map((node) => ({ pool, node })));

function nodes() {
  return down().map(({ pool, node }) => {
    const entry = [...model.timeline.values()].findLast((one) => one.kind === 'NODE_DOWN' && one.subject === node.name && !one.until);
    return {
      level: '', what: [h('b', {}, `Node ${node.name}`), ` of pool ${pool.name} does not respond. `, node.share > 0 ? `It has ${percent(node.share)} of the keys.`
        : isFilling(pool, node) ? 'It has the keys that the migration has moved there.' : 'It has no keys.'],
      soft: `${entry ? `This began ${duration(now() - entry.at)} ago. ` : ''}It is used again as soon as it responds.`,
    };
  });
}

function migrations() {
  return model.migrations.filter((migration) => migration.problem).map(({ pool, problem }) => ({
    level: '', what: [h('b', {}, `The migration of pool ${pool}`), ' has a problem:'], code: problem, part: 'cache',
  }));
}

// The server counts each key for its old node, so a new node has no share until the migration ends.
const isFilling = (pool, node) => model.migrations.some((one) => one.pool === pool.name && one.phase !== 'STABLE' && one.to[node.name] > (one.from[node.name] ?? 0));

export const lacksKeys = (pool) => pool.unserved > 0 || pool.nodes.some((node) => !node.up && isFilling(pool, node));

// The share is 0 if only a new node is down.
function unreadable() {
  const worst = model.pools.filter(lacksKeys).sort((one, other) => other.unserved - one.unserved)[0];
  return { share: worst?.unserved ?? 0, nodes: worst ? worst.nodes.filter((node) => !node.up).map((node) => node.name) : [] };
}

export function part(share) {
  const close = (value) => Math.abs(share - value) < 0.012;
  return close(0.25) ? 'A quarter' : close(1 / 3) ? 'A third' : close(0.5) ? 'Half' : close(2 / 3) ? 'Two thirds' : close(0.75) ? 'Three quarters' : share > 0.995 ? 'All' : percent(share);
}

function people() {
  const ids = new Set(services().flatMap((service) => service.participants.map((one) => one.id)));
  const moved = [...model.timeline.values()].filter((entry) => entry.done > 0).map((entry) => entry.until || now());
  const still = moved.length > 0 ? now() - Math.max(...moved) : 0;
  return `${count(ids.size)} ${ids.size === 1 ? 'participant' : 'participants'}.${still > HANDOFF ? ` Nothing has moved for ${duration(still)}.` : ''}`;
}

const spark = (values, most) => {
  const points = values.length > 1 ? values : [0, 0];
  const top = Math.max(...points, most);
  return svg('svg', { width: 104, height: 26, viewBox: '0 0 104 26', 'aria-hidden': 'true' },
    svg('path', { d: `M${points.map((value, place) => `${(place * 104 / (points.length - 1)).toFixed(1)} ${(24 - 21 * value / top).toFixed(1)}`).join('L')}` }));
};

// Sixty points are enough for a line of this size.
function thin(values) {
  const step = Math.max(1, Math.ceil(values.length / 60));
  return values.length <= 60 ? values : Array.from({ length: Math.ceil(values.length / step) }, (_, place) => Math.max(...values.slice(place * step, (place + 1) * step)));
}

// The share of the shards that was served during a sample. It is computed from the timeline, because the loss of a host
// becomes known only when its session has expired, and then also applies to the samples before that.
function shardsServedIn(sample, total) {
  const unserved = [...model.timeline.values()]
    .filter((entry) => entry.at - (entry.kind === 'LOSS' ? entry.gap : 0) < sample.at && (entry.until || Infinity) > sample.at - SAMPLE_MILLIS)
    .reduce((sum, entry) => sum + ({ LOSS: entry.total, NOT_SERVED: entry.total, STORE_DOWN: model.session.affinity ? 0 : total }[entry.kind] ?? 0), 0);
  return Math.max(0, 1 - unserved / total);
}

// A key is not served if its shard has no owner, or if its cache node does not respond. The figure shows the worse of both.
function keysServed() {
  const total = Math.max(1, services().reduce((sum, service) => sum + service.shards.size, 0));
  const unserved = model.session.valid || model.session.affinity ? services().reduce((sum, service) => sum + missing(service).length, 0) : total;
  const keys = unreadable();
  const known = model.cutSince === 0 && (keys.share > 0 || keys.nodes.length === 0);
  const served = known ? 1 - Math.max(keys.share, unserved / total) : 0;
  const history = model.samples.map((sample) => Math.min(sample.served, shardsServedIn(sample, total)));
  return h('div', { id: 'served', class: served < 1 ? 'warn' : 'good' }, h('dt', {}, 'Keys served'), h('dd', {}, known ? percent(served) : 'not known', spark(history.length > 1 ? history : [served, served], 1)));
}

function figures() {
  const samples = model.samples;
  const handoffs = samples.map((sample) => sample.handoffs);
  const gaps = samples.map((sample) => sample.gap / 1000);
  const minutes = samples.length < 170 ? Math.max(1, Math.round(samples.length / 12)) : 15;
  const { calls } = model.work;
  put(byId('figures'),
    calls.total > 0 && h('div', { class: callsAreSlow() && 'warn' }, h('dt', {}, 'Slowest call'), h('dd', {}, latency(calls.maxMillis), h('small', {}, `of ${count(calls.total)} in 1 min`))),
    h('div', {}, h('dt', {}, `Handoffs, ${minutes} min`), h('dd', {}, count(handoffs.reduce((sum, one) => sum + one, 0)), spark(thin(handoffs), 1))),
    h('div', {}, h('dt', {}, 'Longest gap'), h('dd', {}, gaps.some((gap) => gap > 0) ? duration(1000 * Math.max(...gaps)) : 'none', spark(thin(gaps), 0.1))),
    keysServed());
}
