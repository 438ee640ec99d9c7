// Where a key, a shard or a participant is. The answer stays true while everything moves.
import { h, byId, put, facts, shards as some } from './dom.js';
import { get } from './api.js';
import { model, services, color, isServed, isSingleJobs } from './model.js';
import { addressOf } from './links.js';
import { ring } from './owners.js';

const PAUSE = 150;

const MAX_MATCHES = 5;

let found = null;

let timer = 0;

export function prepareFind() {
  byId('find').addEventListener('input', () => {
    clearTimeout(timer);
    timer = setTimeout(lookUp, PAUSE);
    showFound();
  });
  byId('find').addEventListener('focus', () => showFound());
  byId('find').addEventListener('keydown', async (event) => {
    if (event.key === 'Enter' && !event.isComposing) {
      clearTimeout(timer);
      await lookUp();
      if (found?.key === byId('find').value) {
        byId('answer').querySelector('a')?.click();
      }
    }
  });
  document.addEventListener('keydown', (event) => {
    if (event.key === '/' && !event.target.closest('input, select, dialog[open]')) {
      event.preventDefault();
      byId('find').focus();
    }
    else if (event.key === 'Escape' && !byId('dialog').open) {
      clear();
    }
  });
  document.addEventListener('pointerdown', (event) => {
    if (!event.target.closest('.search')) {
      byId('answer').hidden = true;
    }
  });
}

function clear() {
  byId('find').value = '';
  found = null;
  showFound();
}

async function lookUp() {
  const key = byId('find').value;
  if (!key) {
    found = null;
    return;
  }
  const answer = await get('key', { key }).catch((error) => ({ key, services: {}, pools: {}, problem: `Could not look up the key: ${error.message}` }));
  if (byId('find').value !== key) {
    return;
  }
  found = Object.assign(answer, { migrations_at: model.migrations.map((one) => one.phase).join() });
  showFound();
}

// Which shard a key has never changes; who owns that shard is looked up each time.
export function showFound() {
  const text = byId('find').value;
  const focused = byId('find').parentNode.contains(document.activeElement) || !byId('answer').hidden;
  byId('answer').hidden = !text || !focused;
  if (!text) {
    ring([]);
    return;
  }
  if (found?.key === text && found.migrations_at !== model.migrations.map((one) => one.phase).join()) {
    lookUp();
  }
  const participants = matches(text);
  const shards = services().filter((service) => service.shards.has(text)).map((service) => [service, service.shards.get(text)]);
  const key = found?.key === text ? found : null;
  const open = byId('answer').querySelector('details')?.open;
  put(byId('answer'),
    participants.map(([service, one]) => [h('p', { class: 'soft' }, `Participant of ${service.name}`), h('div', { class: 'path' }, owner(service, one.id), h('span', {}, some(service.held.get(one.id)?.length ?? 0)))]),
    shards.map(([service, shard]) => [h('p', { class: 'soft' }, `Shard of ${service.name}`), path(service, shard, []), hasNamedShards(service, key) && toKey(text, service)]),
    key ? inServices(key, text) : null, key ? inPools(key) : null,
    key?.problem ? h('p', { role: 'alert' }, h('em', { class: 'bad' }, key.problem)) : key ? why(key, open) : h('p', { class: 'soft' }, 'Loading'));
  ring([...shards.map(([service]) => `${service.name}/${text}`), ...(key && shards.length === 0 ? Object.entries(key.services).map(([service, one]) => `${service}/${one.shard}`) : [])]);
}

const matches = (text) => services().flatMap((service) => service.participants.filter((one) => text.length > 1 && one.id.toLowerCase().includes(text.toLowerCase())).map((one) => [service, one])).slice(0, MAX_MATCHES);

const owner = (service, id) => h('span', { class: 'own', css: { background: color(service, id) } }, id);

function path(service, shard, before) {
  const end = !shard ? h('span', {}, 'not found') : isServed(shard) ? owner(service, shard.owner) : h('span', { class: 'warn' }, 'no owner');
  return h('div', { class: 'path' }, before.map((step) => [h('span', {}, step), h('span', { class: 'to' }, '\u2192')]), h('span', {}, `shard ${shard?.id ?? '?'}`), h('span', { class: 'to' }, '\u2192'), end);
}

function inServices(key, text) {
  return services().map((service) => {
    const one = Object.hasOwn(key.services, service.name) ? key.services[service.name] : null;
    return one ? [h('p', { class: 'soft' }, `A request for this key${Object.keys(key.services).length > 1 ? ` of ${service.name}` : ''} goes to`), path(service, service.shards.get(one.shard), [text]), toKey(text, service)] : null;
  });
}

// The server finds no shard for a key in a service with named shards. There, the id of a shard is its key.
const hasNamedShards = (service, key) => key && !key.problem && !Object.hasOwn(key.services, service.name) && !isSingleJobs(service.name);

const toKey = (text, service) => h('a', { href: addressOf(text, service.name), onclick: clear }, 'Open the page of this key');

function inPools(key) {
  const pools = Object.entries(key.pools);
  return pools.length === 0 ? null : [h('p', { class: 'soft' }, 'Its cached value is on'),
    pools.map(([pool, one]) => h('div', { class: 'path' }, h('span', {}, `pool ${pool}`), h('span', { class: 'to' }, '\u2192'), h('span', { class: 'node' }, one.node)))];
}

const why = (key, open) => h('details', { open }, h('summary', {}, 'Why'),
  Object.entries(key.services).map(([service, one]) => facts({ service, shard: one.shard, reason: one.reason })),
  Object.entries(key.pools).map(([pool, one]) => facts({ pool, 'then on': one.nodes.slice(1).join(', '), ...one.why })));
