// How the page names a key and its owner. A key's address is a fragment, such as #key=4711&service=devices, so that the
// back button works and an operator can pass it on.
import { h, none, shortened } from './dom.js';
import { model, color } from './model.js';

// Without a service, the server takes the application's own.
const parameters = (key, service) => (service ? { key, service } : { key });

export const addressOf = (key, service) => `#${new URLSearchParams(parameters(key, service === model.hello?.service ? null : service))}`;

export function keyInAddress() {
  const fragment = new URLSearchParams(location.hash.slice(1));
  return fragment.has('key') ? parameters(fragment.get('key'), fragment.get('service')) : null;
}

// A key that the server has cut gets no link, which would lead to another key. So would the id of a fixed shard.
export function keyLink({ key, service, truncated, wholeShard }) {
  if (wholeShard) {
    return h('span', { class: 'line', title: 'These calls are for a whole shard' }, `shard ${key}`);
  }
  return truncated ? h('span', { class: 'line', title: 'This key is too long for a link' }, shortened(`${key}\u2026`))
    : h('a', { class: 'line', href: addressOf(key, service), title: key }, shortened(key));
}

export function ownerLabel({ service, shard, owner }) {
  const known = model.services.get(service);
  // the server cannot place a key that it has cut
  return !shard ? none('not known') : h('span', { class: 'line owner', title: `${owner ?? 'Nobody'} has shard ${shard} of ${service}` },
    known && owner && h('i', { css: { background: color(known, owner) } }), owner ?? 'none',
    h('span', { class: 'soft' }, service === model.hello?.service ? `, shard ${shard}` : `, ${service}`));
}
