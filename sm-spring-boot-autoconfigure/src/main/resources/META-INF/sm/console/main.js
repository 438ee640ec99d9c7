// Connects, and shows what has changed, at most once a frame.
import { byId, clock, prepareDialog } from './dom.js';
import { model, handlers, forget, index } from './model.js';
import { showVerdict } from './verdict.js';
import { showOwners, prepareOwners } from './owners.js';
import { showEvents, prepareEvents } from './events.js';
import { showCache } from './cache.js';
import { prepareJobs, showJobs } from './jobs.js';
import { prepareInboxes, showInboxes } from './inboxes.js';
import { prepareBusiest, showBusiest } from './busiest.js';
import { prepareKey, showKey } from './key.js';
import { prepareFind, showFound } from './find.js';
import { loadPermissions } from './operations.js';

const SILENCE = 5000;

const LOADING = 15000;

const OWNERS = new Set(['service', 'shards', 'changes', 'session']);

const CACHE = new Set(['pools', 'migrations', 'nodes']);

const changed = new Set();

let heard = performance.now();

let source = null;

function show() {
  const what = [...changed];
  changed.clear();
  index();
  if (what.includes('hello')) {
    byId('application').textContent = model.hello.application;
    document.title = `${model.hello.application} \u2013 sm console`;
  }
  if (what.some((name) => OWNERS.has(name))) {
    showOwners();
  }
  if (what.some((name) => CACHE.has(name))) {
    showCache();
  }
  if (what.includes('jobs')) {
    showJobs();
  }
  if (what.includes('inboxes') || what.includes('hello')) {
    showInboxes();
  }
  if (what.includes('work') || what.includes('service')) {
    showBusiest();
    showKey();
  }
  showVerdict();
  showEvents();
  showFound();
}

function later(name) {
  if (changed.size === 0) {
    requestAnimationFrame(show);
  }
  changed.add(name);
}

function connection() {
  const place = byId('connection');
  const seen = model.session ? `, seen from ${model.session.participant}` : '';
  const old = model.cutSince || (model.session && !model.session.valid ? model.session.respondedAt : 0);
  const state = model.cutSince || (model.session && !model.session.valid) ? 'old' : model.session ? 'live' : 'connecting';
  place.dataset.state = state;
  const text = state === 'connecting' ? 'Connecting' : state === 'live' ? `Live${seen}` : `Stale${old ? ` since ${clock(old, true)}` : ''}${seen}`;
  if (place.lastElementChild.textContent !== text) {
    place.lastElementChild.textContent = text;
  }
  document.body.classList.toggle('cut', model.cutSince !== 0);
}

function cut() {
  if (!model.cutSince) {
    model.cutSince = Date.now() + model.skew - (performance.now() - heard);
    connection();
    later('session');
    later('pools');
  }
}

function connect() {
  source?.close();
  source = new EventSource('api/events');
  for (const name of Object.keys(handlers)) {
    source.addEventListener(name, (event) => {
      heard = performance.now();
      if (name === 'hello') {
        // a new connection sends everything again
        forget();
      }
      handlers[name](JSON.parse(event.data));
      later(name);
    });
  }
  source.addEventListener('time', (event) => {
    heard = performance.now();
    model.skew = Number(event.data) - Date.now();
    if (model.cutSince) {
      model.cutSince = 0;
      later('session');
      later('pools');
    }
    connection();
    later('time');
  });
  source.onerror = () => {
    cut();
    if (source.readyState === EventSource.CLOSED) {
      setTimeout(connect, 3000);
    }
  };
}

// A connection can be dead without an error; and a handoff becomes a problem by time alone.
setInterval(() => {
  if (performance.now() - heard > SILENCE && model.hello) {
    cut();
    heard = performance.now();
    connect();
  }
  if (model.services.size > 0) {
    later('time');
  }
}, 1000);

function prepareTheme() {
  const dark = matchMedia('(prefers-color-scheme: dark)');
  const kept = () => {
    try {
      return localStorage.getItem('sm-theme');
    }
    catch {
      // nothing is kept where storage is not allowed
      return null;
    }
  };
  const apply = (theme) => {
    if (theme) {
      document.documentElement.dataset.theme = theme;
    }
    showOwners();
  };
  byId('theme').addEventListener('click', () => {
    const current = document.documentElement.dataset.theme ?? (dark.matches ? 'dark' : 'light');
    const next = current === 'dark' ? 'light' : 'dark';
    try {
      localStorage.setItem('sm-theme', next);
    }
    catch {
      // as above
    }
    apply(next);
  });
  apply(kept());
  dark.addEventListener('change', () => showOwners());
}

function prepareParts() {
  const links = [...document.querySelectorAll('nav a')];
  const mark = () => links.forEach((link) => link.setAttribute('aria-current', link.hash === (location.hash || '#top')));
  addEventListener('hashchange', () => {
    mark();
    // a canvas that was drawn behind the page of a key has no size
    later('shards');
  });
  mark();
}

// Parts appear and grow while their data arrives. So the page keeps the part in its address in sight until the user takes over.
function followAddress() {
  const observer = new ResizeObserver(() => location.hash && byId(location.hash.slice(1))?.scrollIntoView());
  const stop = () => observer.disconnect();
  observer.observe(byId('top'));
  ['wheel', 'pointerdown', 'keydown', 'hashchange'].forEach((type) => addEventListener(type, stop, { once: true, passive: true }));
  setTimeout(stop, LOADING);
}

prepareDialog();
followAddress();
prepareOwners();
prepareEvents();
prepareFind();
prepareParts();
prepareTheme();
await loadPermissions();
prepareJobs(() => later('jobs'));
prepareInboxes(() => later('inboxes'));
prepareBusiest(() => later('work'));
prepareKey();
connect();
