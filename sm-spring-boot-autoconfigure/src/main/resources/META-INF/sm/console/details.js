// One shard or one participant: what a pointer shows, and what a click opens.
import { h, byId, facts, amount, clock, duration, dialog, closeButton, say, shards as some, count } from './dom.js';
import { get } from './api.js';
import { model, now, chosen, color, heat, isServed } from './model.js';
import { keyLink } from './links.js';
import { permissions, drain, resume, move } from './operations.js';

const STATES = { H: 'served', A: 'arriving', D: 'about to leave', U: 'has no owner', F: 'failing', S: 'not known' };

const since = new Map();

async function loadSince(service, shard) {
  const key = `${service.name}/${shard.id}/${shard.epoch}`;
  if (!since.has(key)) {
    await get('shard', { service: service.name, shard: shard.id })
      .then((body) => since.set(key, body.since), (error) => say(`Could not load shard ${shard.id}: ${error.message}`, true));
  }
  return since.get(key);
}

function about(service, shard, at) {
  const epoch = String(shard.epoch);
  return {
    since: at ? `${clock(at)}, for ${duration(now() - at)}` : null,
    state: shard.state === 'H' ? null : STATES[shard.state],
    load: heat(service, shard) > 0 ? `${amount(shard.load)}, ${amount(heat(service, shard))} times the mean` : null,
    reason: shard.reason,
    epoch: shard.epoch ? `\u2026${epoch.slice(-4)}` : null,
  };
}

export function prepareTip(place, find) {
  const show = async (event) => {
    const id = find(event.target);
    const service = chosen();
    const shard = id === undefined ? null : service?.shards.get(id);
    if (!shard) {
      return;
    }
    const tip = byId('tip');
    const fill = (at) => {
      tip.replaceChildren(h('b', {}, `Shard ${shard.id}`), isServed(shard) ? ` on ${shard.owner}` : '', facts(about(service, shard, at)));
      const box = event.target.getBoundingClientRect();
      const below = box.bottom + 9 + tip.offsetHeight < innerHeight;
      tip.style.transform = `translate(${Math.min(innerWidth - 304, Math.max(8, box.left - 20))}px, ${below ? box.bottom + 9 : box.top - tip.offsetHeight - 9}px)`;
    };
    tip.dataset.shard = id;
    fill(null);
    tip.classList.add('shown');
    const at = await loadSince(service, shard);
    if (at && tip.dataset.shard === id) {
      fill(at);
    }
  };
  const hide = () => byId('tip').classList.remove('shown');
  place.addEventListener('pointerover', show);
  place.addEventListener('focusin', (event) => event.target.matches(':focus-visible') && show(event));
  place.addEventListener('pointerout', hide);
  place.addEventListener('focusout', hide);
  place.addEventListener('pointerdown', hide);
}

export async function openShard(service, shard) {
  const others = service.participants.filter((one) => one.id !== shard.owner && one.state !== 'DRAINING');
  const target = h('select', { 'aria-label': 'Move to' }, others.map((one) => h('option', {}, one.id)));
  const copy = h('button', { class: 'plain', title: 'Copy', onclick: () => navigator.clipboard?.writeText(String(shard.epoch)).then(() => say('Epoch copied')) }, String(shard.epoch));
  const at = await loadSince(service, shard);
  const keys = model.work.busiest.filter((key) => key.service === service.name && key.shard === shard.id);
  const links = h('span', { onclick: () => byId('dialog').close() }, keys.map((key, place) => [place > 0 && ', ', keyLink(key)]));
  dialog(`Shard ${shard.id} of ${service.name}`,
    facts({ owner: shard.owner ?? 'none', ...about(service, shard, at), epoch: shard.epoch ? copy : null, 'busiest keys': keys.length > 0 ? links : null }),
    h('div', { class: 'acts end' },
      permissions.operator && shard.owner && others.length > 0 ? [h('span', {}, 'Move to'), target, h('button', { class: 'main', onclick: () => move(service, shard, target.value) }, 'Move')] : null,
      closeButton()));
}

export function openParticipant(service, id) {
  const participant = service.participants.find((one) => one.id === id);
  if (!participant) {
    return;
  }
  const shards = service.held.get(id) ?? [];
  const drains = participant.state === 'DRAINING';
  const here = id === model.session?.participant;
  dialog(id, facts({
    service: service.name, state: drains ? shards.length > 0 ? 'draining' : 'drained: it can be stopped now' : 'active', role: id === service.controller ? 'controller' : null,
    address: participant.address, zone: participant.zone, weight: participant.weight === 1 ? null : participant.weight, shards: count(shards.length),
    'version of sm': participant.smVersion, 'protocol level': participant.protocol,
    load: participant.load > 0 ? amount(participant.load) : null, page: here ? 'serves this page' : null,
  }), shards.length > 0 ? h('p', { class: 'path' }, shards.slice(0, 200).map((shard) => h('span', { class: 'own', css: { background: color(service, id) } }, shard.id)),
    shards.length > 200 ? h('span', {}, `and ${some(shards.length - 200)} more`) : null) : null,
  h('div', { class: 'acts end' },
    !here && /^https?:/.test(participant.address ?? '') ? h('a', { href: new URL(location.pathname, participant.address).href }, 'Its console') : null,
    permissions.operator ? h('button', { class: 'main', onclick: () => (drains ? resume : drain)(service, participant) }, drains ? 'Resume' : 'Drain') : null,
    closeButton()));
}
