// What this page knows, as the server has sent it.
export const HANDOFF = 3000;

const PALETTE = 6;

// Below this load, a service is idle. Its few milliseconds of work would otherwise make some shard look hot.
const IDLE_LOAD = 0.02;

export const model = {
  hello: null, session: null, services: new Map(), pools: [], migrations: [], nodes: new Map(), timeline: new Map(), samples: [], jobs: [],
  work: { busiest: [], calls: { total: 0, slow: 0, refused: 0, maxMillis: 0 }, missing: [] },
  skew: 0, cutSince: 0, chosen: null,
};

export const now = () => Date.now() + model.skew;

export function forget() {
  model.services.forEach((service) => { service.fresh = true; });
  model.timeline.clear();
}

function service(name) {
  if (!model.services.has(name)) {
    model.services.set(name, {
      name, controller: null, participants: [], shards: new Map(), held: new Map(), homeless: [], unserved: [], colors: new Map(), load: 0, fresh: true, dirty: true, version: 0,
    });
  }
  return model.services.get(name);
}

// Each single job is a shard of one more service. To a user it is a job, so the page does not count it as a shard.
export const isSingleJobs = (name) => name === model.hello?.singleJobs;

// The application's own service first, and the single jobs last.
export const services = () => [...model.services.values()].sort((one, other) => isSingleJobs(one.name) - isSingleJobs(other.name) || (other.name === model.hello?.service) - (one.name === model.hello?.service) || one.name.localeCompare(other.name));

export const chosen = () => model.services.get(model.chosen) ?? services()[0];

export const isLoaded = (target) => target.load >= IDLE_LOAD;

// A shard's load as a multiple of the mean.
export const heat = (target, shard) => (isLoaded(target) ? shard.load * target.shards.size / target.load : 0);

export const isServed = (shard) => shard.owner !== null && (shard.state === 'H' || shard.state === 'D');

// A shard without an owner is a handoff for a moment, and a problem afterwards.
export function missing(target) {
  const at = performance.now();
  return target.unserved.filter((shard) => at - shard.lostAt >= HANDOFF);
}

export const color = (target, participant) => `var(--o${target.colors.get(participant) ?? PALETTE - 1})`;

// A participant keeps its color; a new one gets the rarest.
function paint(target) {
  const ids = target.participants.map((participant) => participant.id);
  const used = Array(PALETTE).fill(0);
  ids.filter((id) => target.colors.has(id)).forEach((id) => used[target.colors.get(id)]++);
  for (const id of ids.filter((one) => !target.colors.has(one))) {
    const next = used.indexOf(Math.min(...used));
    target.colors.set(id, next);
    used[next]++;
  }
}

// Who has what, in the order of the shards; rebuilt once a frame when something has changed.
export function index() {
  model.services.forEach((target) => target.dirty && build(target));
}

function build(target) {
  target.dirty = false;
  target.held = new Map(target.participants.map((participant) => [participant.id, []]));
  target.homeless = [];
  target.unserved = [];
  target.load = 0;
  target.version++;
  for (const shard of target.shards.values()) {
    target.load += shard.load;
    if (!isServed(shard)) {
      target.unserved.push(shard);
    }
    const place = target.held.get(shard.owner);
    if (place) {
      place.push(shard);
    }
    else {
      target.homeless.push(shard);
    }
  }
}

function update(target, known, row, at) {
  const moved = !known || known.owner !== row.owner;
  const served = isServed(row);
  // a load goes with its shard; the new owner measures it only later
  row.load = row.load || (moved ? known?.load ?? 0 : 0);
  row.from = moved ? known?.owner ?? null : known.from;
  row.movedAt = moved && known ? at : known?.movedAt ?? -1e9;
  // what was there before anybody looked has been so for long, unless it is just arriving
  row.lostAt = served ? 0 : known?.lostAt || (known || row.state === 'A' ? at : -1e9);
  target.shards.set(row.id, row);
}

export const handlers = {
  hello(data) {
    model.hello = data;
  },
  session(data) {
    model.session = data;
  },
  service(data) {
    const target = service(data.service);
    Object.assign(target, { generation: data.generation, controller: data.controller, participants: data.participants });
    paint(target);
    target.dirty = true;
  },
  shards(data) {
    const target = service(data.service);
    const { names, ids, owners, epochs, states, loads, reasons } = data.shards;
    const before = target.shards;
    const at = performance.now();
    target.shards = new Map();
    for (let row = 0; row < ids.length; row++) {
      const owner = owners[row] < 0 ? null : names[owners[row]];
      update(target, before.get(ids[row]), { id: ids[row], owner, epoch: epochs[row], state: states[row], load: loads[row], reason: reasons[row] ?? '' }, at);
    }
    target.fresh = false;
    target.dirty = true;
  },
  changes(data) {
    const target = service(data.service);
    const at = performance.now();
    data.rows.forEach((row) => update(target, target.shards.get(row.id), row, at));
    data.gone.forEach((id) => target.shards.delete(id));
    target.dirty = true;
  },
  pools(data) {
    model.pools = [...data.pools].sort((one, other) => one.name.localeCompare(other.name));
  },
  nodes(data) {
    model.nodes = new Map(data.map((node) => [`${node.pool}/${node.node}`, node]));
  },
  samples(data) {
    model.samples = data;
  },
  timeline(data) {
    data.forEach((entry) => model.timeline.set(entry.number, entry));
    while (model.timeline.size > 200) {
      model.timeline.delete(model.timeline.keys().next().value);
    }
  },
  // The rate is that of the last ten seconds in which keys have moved. An abort changes the version, and counts from 0 again.
  migrations(data) {
    const before = new Map(model.migrations.map((migration) => [migration.pool, migration]));
    const at = performance.now();
    model.migrations = data.map(({ pool, status, version, flows }) => {
      const migration = { ...status, pool, version, flows, startedAt: status.startedAt && Date.parse(status.startedAt) };
      const known = before.get(migration.pool);
      const seen = [...(known?.version === version && known.moved > 0 && known.moved <= migration.moved ? known.seen : []), { at, moved: migration.moved }].filter((one, place, all) => at - one.at < 10000 || place === all.length - 2);
      const seconds = (at - seen[0].at) / 1000;
      return { ...migration, seen, rate: seconds > 1 ? (migration.moved - seen[0].moved) / seconds : null };
    });
  },
};
