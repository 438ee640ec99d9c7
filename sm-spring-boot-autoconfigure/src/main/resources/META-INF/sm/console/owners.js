// Who owns what: a ribbon of all shards and a lane for each participant. A shard that moves travels.
import { h, byId, put, count, amount, choose, shards as some } from './dom.js';
import { model, services, chosen, color, heat, isLoaded, isServed, isSingleJobs, missing, HANDOFF } from './model.js';
import { Crowd } from './crowd.js';
import { prepareTip, openShard, openParticipant } from './details.js';

const MAX_CELLS = 400;

const MAX_LANES = 30;

const MAX_TILES = 1000;

const NOBODY = ' nobody';

export const view = { by: 'owner', found: new Set() };

let crowd = null;

let ribbonOf = null;

export const isLarge = (service) => service.participants.length > MAX_LANES || service.shards.size > MAX_TILES;

export function prepareOwners() {
  crowd = new Crowd(fill, (participant) => openParticipant(chosen(), participant));
  byId('paint').addEventListener('click', (event) => {
    const button = event.target.closest('button');
    if (button) {
      view.by = button.dataset.by;
      choose(byId('paint'), button);
      showOwners();
    }
  });
  byId('services').addEventListener('click', (event) => {
    const name = event.target.closest('button')?.dataset.service;
    if (name) {
      model.chosen = name;
      showOwners();
    }
  });
  byId('lanes').addEventListener('click', (event) => {
    const tile = event.target.closest('.tile');
    const who = event.target.closest('[data-participant]');
    if (tile) {
      openShard(chosen(), chosen().shards.get(tile.dataset.shard));
    }
    else if (who) {
      openParticipant(chosen(), who.dataset.participant);
    }
  });
  prepareTip(byId('lanes'), (target) => target.closest('.tile')?.dataset.shard);
  prepareTip(byId('ribbon'), (target) => target.dataset.shard);
}

// Cut off or without a session, nothing is known to be served.
const isOld = () => model.cutSince !== 0 || (model.session !== null && !model.session.valid && !model.session.affinity);

function fill(service, shard) {
  if (view.by === 'load' && isServed(shard)) {
    return `color-mix(in srgb, var(--o0) ${Math.round(Math.min(100, 15 + 42 * heat(service, shard)))}%, var(--sunk))`;
  }
  return isOld() || !isServed(shard) ? 'var(--line)' : color(service, shard.owner);
}

export function showOwners() {
  const service = chosen();
  if (!service) {
    return;
  }
  tabs(service);
  ribbon(service);
  const large = isLarge(service);
  byId('services').hidden = model.services.size < 2 && service.shards.size === 0;
  byId('legend').querySelector('.even').parentNode.hidden = service.participants.length < 2;
  byId('load-unit').hidden = view.by !== 'load' && !isLoaded(service);
  if (large) {
    if (!crowd.box.isConnected) {
      byId('lanes').replaceChildren(crowd.filter, crowd.box);
    }
    crowd.show(service, isOld());
  }
  else {
    lanes(service);
  }
}

function tabs(service) {
  put(byId('services'), services().map((one) => {
    const unserved = missing(one).length;
    return h('button', { 'data-service': one.name, 'aria-pressed': String(one === service) }, `${isSingleJobs(one.name) ? 'single jobs' : one.name} ${count(one.shards.size)}`,
      unserved > 0 ? h('em', { 'aria-label': `${unserved} not served` }, count(unserved)) : null);
  }));
}

function ribbon(service) {
  const place = byId('ribbon');
  const key = `${service.name} ${service.version} ${view.by} ${isOld()}`;
  if (ribbonOf === key) {
    return;
  }
  ribbonOf = key;
  const all = [...service.shards.values()];
  const cells = Math.min(all.length, MAX_CELLS);
  if (place.childElementCount !== cells) {
    place.replaceChildren(...Array.from({ length: cells }, () => h('i', {})));
    place.classList.toggle('dense', cells > 128);
  }
  [...place.children].forEach((cell, number) => {
    const from = Math.floor(number * all.length / cells);
    const shard = typical(all, from, Math.floor((number + 1) * all.length / cells));
    const paint = fill(service, shard);
    if (cell.dataset.paint !== paint) {
      cell.dataset.paint = paint;
      cell.style.background = paint;
    }
    cell.dataset.shard = shard.id;
  });
  const marks = all.length < 8 ? [0, all.length - 1] : [0, 0.25, 0.5, 0.75, 1].map((part) => Math.min(all.length - 1, Math.round(part * all.length)));
  put(byId('scale'), all.length === 0 ? null : marks.map((mark, number) => h('span', { class: number % 2 ? 'hide' : null }, number === 0 ? `Shard ${all[mark].id}` : all[mark].id)));
}

// A cell for many shards has the colour of most of them.
function typical(all, from, to) {
  if (to - from < 2) {
    return all[from];
  }
  const owners = new Map();
  let most = 0;
  let best = all[from];
  for (let place = from; place < to; place++) {
    const shard = all[place];
    const owner = isServed(shard) ? shard.owner : null;
    const number = (owners.get(owner) ?? 0) + 1;
    owners.set(owner, number);
    if (number > most) {
      most = number;
      best = shard;
    }
  }
  return best;
}

// Whose lane a shard is in: for a moment after its owner is gone, still in his.
function laneOf(service, shard, at) {
  if (service.held.has(shard.owner)) {
    return shard.owner;
  }
  return shard.from !== null && at - shard.lostAt < HANDOFF ? shard.from : NOBODY;
}

function lanes(service) {
  const at = performance.now();
  const held = new Map(service.participants.map((participant) => [participant.id, []]));
  for (const shard of service.shards.values()) {
    const lane = laneOf(service, shard, at);
    held.has(lane) ? held.get(lane).push(shard) : held.set(lane, [shard]);
  }
  const ids = [...held.keys()].sort((one, other) => (other === NOBODY) - (one === NOBODY) || one.localeCompare(other, 'en', { numeric: true }));
  const box = byId('lanes');
  if (box.dataset.service !== service.name || !box.querySelector('.lane')) {
    box.replaceChildren();
    box.dataset.service = service.name;
  }
  const tiles = new Map([...box.querySelectorAll('.tile')].map((tile) => [tile.dataset.shard, tile]));
  const before = places(tiles, held);
  const known = new Map([...box.querySelectorAll('.lane')].map((lane) => [lane.dataset.lane, lane]));
  const next = ids.map((id) => known.get(id) ?? lane(id));
  arrange(box, next);
  const even = service.load / Math.max(1, service.participants.filter((one) => one.state !== 'DRAINING').reduce((sum, one) => sum + one.weight, 0));
  ids.forEach((id, number) => fillLane(service, next[number], id, held.get(id), tiles, even));
  travel(before);
}

const lane = (id) => h('div', { class: `lane${id === NOBODY ? ' nobody' : ''}`, 'data-lane': id }, h('div', { class: 'who' }), h('div', { class: 'tiles' }), h('div', { class: 'load' }));

// Puts children in order without touching those that are there already.
function arrange(parent, children) {
  const wanted = new Set(children);
  [...parent.children].filter((child) => !wanted.has(child)).forEach((child) => child.remove());
  children.forEach((child, place) => {
    if (parent.children[place] !== child) {
      parent.insertBefore(child, parent.children[place] ?? null);
    }
  });
}

function fillLane(service, place, id, shards, tiles, even) {
  const participant = service.participants.find((one) => one.id === id);
  const [who, box, load] = place.children;
  const drains = participant?.state === 'DRAINING';
  put(who, id === NOBODY ? [h('b', {}, 'Not served'), h('p', {}, some(shards.length))]
    : [h('button', { class: 'plain', 'data-participant': id }, h('i', { css: { background: color(service, id) } }), h('span', {}, id)), about(service, participant, drains)]);
  arrange(box, shards.length > 0 ? shards.map((shard) => tile(service, shard, drains, tiles))
    : [box.querySelector('span.soft') ?? h('span', { class: 'soft' }, '')]);
  if (shards.length === 0) {
    box.firstElementChild.textContent = drains ? 'Empty. It can be stopped now.' : 'No shards yet';
  }
  put(load, id === NOBODY ? null : burden(service, id, participant, shards, even, drains));
}

function about(service, participant, drains) {
  const parts = [participant?.zone, id(service) === participant?.id ? 'controller' : null].filter(Boolean).join(', ');
  const state = !participant ? 'gone' : drains ? 'draining' : '';
  return h('p', {}, parts, state ? h('em', { class: 'warn', css: { 'font-style': 'normal' } }, `${parts ? ', ' : ''}${state}`) : null);
}

const id = (service) => service.controller;

function burden(service, participant, known, shards, even, drains) {
  const loaded = isLoaded(service);
  const sum = (some) => some.reduce((total, shard) => total + (loaded ? shard.load : 1), 0);
  const served = shards.filter((shard) => isServed(shard));
  const share = (loaded ? even : service.shards.size / Math.max(1, service.participants.filter((one) => one.state !== 'DRAINING').reduce((total, one) => total + one.weight, 0))) * (known?.weight ?? 0);
  const most = 1.35 * Math.max(share, ...[...service.held.values()].map((one) => sum(one) / 1.35), 1e-9);
  const own = isOld() ? 0 : sum(served);
  return [h('p', {}, h('b', {}, isOld() || (served.length === 0 && shards.length > 0) ? 'no shards' : some(shards.length)), loaded && !isOld() ? h('span', {}, `load ${amount(own)}`) : null),
    h('div', { class: 'meter' }, h('i', { css: { width: `${Math.min(100, 100 * own / most)}%`, background: color(service, participant) } }),
      drains || service.participants.length < 2 || share === 0 ? null : h('u', { css: { left: `${Math.min(99, 100 * share / most)}%` } }))];
}

function tile(service, shard, drains, tiles) {
  const known = tiles.get(shard.id) ?? h('button', { class: 'tile', 'data-shard': shard.id }, shard.id);
  const state = isOld() ? 'unserved' : shard.state === 'F' ? 'failed' : shard.state === 'A' ? 'adding' : !isServed(shard) ? 'unserved' : shard.state === 'D' || drains ? 'leaving' : '';
  const name = `tile ${state}${view.by === 'load' && heat(service, shard) < 1.2 ? ' light' : ''}${view.found.has(`${service.name}/${shard.id}`) ? ' found' : ''}`;
  const paint = fill(service, shard);
  if (known.className !== name) {
    known.className = name;
  }
  if (known.dataset.paint !== paint + state) {
    known.dataset.paint = paint + state;
    known.style.backgroundColor = paint;
    known.style.borderColor = state === 'adding' ? color(service, shard.owner) : '';
  }
  return known;
}

// Where the shards that change lanes are now; most of the time, none does, and nothing is measured.
function places(tiles, held) {
  const before = new Map();
  if (matchMedia('(prefers-reduced-motion: reduce)').matches || document.hidden) {
    return before;
  }
  for (const [id, shards] of held) {
    for (const shard of shards) {
      const tile = tiles.get(shard.id);
      if (tile && tile.closest('.lane').dataset.lane !== id) {
        before.set(tile, tile.getBoundingClientRect());
      }
    }
  }
  return before;
}

function travel(before) {
  for (const [tile, from] of before) {
    const to = tile.getBoundingClientRect();
    tile.animate([{ transform: `translate(${from.left - to.left}px, ${from.top - to.top}px)`, zIndex: 3 }, { transform: 'none', zIndex: 3 }],
      { duration: 700, easing: 'cubic-bezier(.3,.8,.3,1)' });
  }
}

// Rings a shard, and shows it.
export function ring(names) {
  view.found = new Set(names);
  const service = chosen();
  if (service && !isLarge(service)) {
    byId('lanes').querySelectorAll('.tile').forEach((one) => one.classList.toggle('found', view.found.has(`${service.name}/${one.dataset.shard}`)));
  }
  else if (service) {
    crowd.ring(names.filter((name) => name.startsWith(`${service.name}/`)).map((name) => name.slice(service.name.length + 1)));
  }
}
