// Lanes of a large service: thin, without numbers, on a canvas of which only what is in sight is drawn.
import { h, amount, count } from './dom.js';
import { isLoaded, isServed, missing } from './model.js';

// much quicker than to compare texts one by one
const ORDER = new Intl.Collator('en', { numeric: true });

const LANE = 22;

const CELL = 6;

const NAME = 190;

const SUMS = 170;

const FLASH = 1500;

export class Crowd {

  // fill(service, shard) returns the colour of a shard that is served.
  constructor(fill, onOpen) {
    this.fill = fill;
    this.onOpen = onOpen;
    this.canvas = h('canvas', {});
    this.spacer = h('div', {});
    this.filter = h('input', { class: 'filter', type: 'search', placeholder: 'Filter participants', 'aria-label': 'Filter participants', oninput: () => this.layOut() });
    this.box = h('div', {
      class: 'crowd', tabindex: 0, role: 'listbox', 'aria-label': 'Participants, those with trouble first; arrow keys choose one, Enter opens it',
      onscroll: () => this.draw(), onkeydown: (event) => this.key(event), onclick: (event) => this.click(event),
    }, this.spacer, this.canvas);
    this.colors = new Map();
    this.lanes = [];
    this.chosen = null;
    this.found = new Set();
    new ResizeObserver(() => this.draw()).observe(this.box);
  }

  show(service, old) {
    this.old = old;
    this.colors.clear();
    if (this.service !== service || this.version !== service.version) {
      this.service = service;
      this.version = service.version;
      this.layOut();
    }
    else {
      this.draw();
    }
  }

  burden({ participant, shards }) {
    return isLoaded(this.service) ? participant.load : shards.length;
  }

  // Those with trouble come first, then those with the most load.
  layOut() {
    const wanted = this.filter.value.trim().toLowerCase();
    const bad = new Map();
    missing(this.service).forEach((shard) => bad.set(shard.owner, (bad.get(shard.owner) ?? 0) + 1));
    this.lanes = this.service.participants.filter((one) => !wanted || one.id.toLowerCase().includes(wanted) || one.zone.toLowerCase() === wanted)
      .map((participant) => ({ participant, shards: this.service.held.get(participant.id) ?? [], bad: bad.get(participant.id) ?? 0 }))
      .sort((one, other) => other.bad - one.bad || (other.participant.state === 'DRAINING') - (one.participant.state === 'DRAINING')
        || this.burden(other) - this.burden(one) || ORDER.compare(one.participant.id, other.participant.id));
    if (this.service.homeless.length > 0 && !wanted) {
      this.lanes.unshift({ participant: null, shards: this.service.homeless, bad: this.service.homeless.length });
    }
    this.most = Math.max(0, ...this.lanes.filter((lane) => lane.participant).map((lane) => this.burden(lane))) || 1;
    this.spacer.style.height = `${this.lanes.length * LANE + 8}px`;
    this.draw();
  }

  // What a colour of the style sheet is at present; a canvas does not know them.
  color(name) {
    if (!this.colors.has(name)) {
      this.canvas.style.color = name;
      this.colors.set(name, getComputedStyle(this.canvas).color);
    }
    return this.colors.get(name);
  }

  draw() {
    const width = this.box.clientWidth;
    const height = this.box.clientHeight;
    if (width === 0 || !this.service) {
      return;
    }
    const ratio = devicePixelRatio || 1;
    if (this.canvas.width !== Math.round(width * ratio) || this.canvas.height !== Math.round(height * ratio)) {
      this.canvas.width = Math.round(width * ratio);
      this.canvas.height = Math.round(height * ratio);
      this.canvas.style.width = `${width}px`;
      this.canvas.style.height = `${height}px`;
    }
    const context = this.canvas.getContext('2d');
    context.setTransform(ratio, 0, 0, ratio, 0, 0);
    context.clearRect(0, 0, width, height);
    context.textBaseline = 'middle';
    const top = this.box.scrollTop;
    const first = Math.floor(top / LANE);
    let moving = false;
    this.lanes.slice(first, first + Math.ceil(height / LANE) + 1).forEach((lane, place) => {
      moving = this.lane(context, lane, (first + place) * LANE - top, width) || moving;
    });
    if (moving && !this.waiting) {
      this.waiting = true;
      setTimeout(() => {
        this.waiting = false;
        this.draw();
      }, 100);
    }
  }

  lane(context, { participant, shards }, y, width) {
    const middle = y + LANE / 2;
    if (participant && participant.id === this.chosen) {
      context.fillStyle = this.color('var(--sunk)');
      context.fillRect(0, y, width, LANE);
    }
    const small = width < 560;
    const start = small ? 112 : NAME;
    context.font = '500 12.5px Inter, system-ui, sans-serif';
    context.fillStyle = this.color(participant ? participant.state === 'DRAINING' ? 'var(--warn)' : 'var(--ink)' : 'var(--warn)');
    context.fillText(participant ? `${participant.id}${participant.state === 'DRAINING' ? ', draining' : ''}` : 'Not served', 18, middle, start - 28);
    const space = width - start - (small ? 12 : SUMS);
    const step = Math.min(CELL + 1, space / Math.max(1, shards.length));
    const moving = this.cells(context, shards, start, y, step, space);
    if (!small) {
      this.sums(context, participant, shards, width - SUMS + 18, middle);
    }
    return moving;
  }

  cells(context, shards, start, y, step, space) {
    const at = performance.now();
    const size = Math.max(step - (step > 3 ? 1 : 0), 0.5);
    let moving = false;
    let drawn = -1;
    shards.forEach((shard, place) => {
      const x = start + place * step;
      if (x - drawn < 0.5 || x > start + space) {
        return;
      }
      drawn = x;
      const served = isServed(shard) && !this.old;
      context.fillStyle = this.color(served ? this.fill(this.service, shard) : shard.state === 'F' ? 'var(--warn)' : 'var(--line)');
      context.fillRect(x, y + 5, size, LANE - 10);
      const age = at - shard.movedAt;
      if (age < FLASH || this.found.has(shard.id)) {
        moving = moving || age < FLASH;
        context.strokeStyle = this.color('var(--ink)');
        context.lineWidth = 1.5;
        context.globalAlpha = this.found.has(shard.id) ? 1 : 1 - age / FLASH;
        context.strokeRect(x - 0.5, y + 3.5, size + 1, LANE - 7);
        context.globalAlpha = 1;
      }
    });
    return moving;
  }

  sums(context, participant, shards, x, middle) {
    context.fillStyle = this.color('var(--soft)');
    context.fillText(count(shards.length), x, middle, 50);
    if (participant) {
      const part = this.burden({ participant, shards }) / this.most;
      context.fillStyle = this.color('var(--sunk)');
      context.fillRect(x + 52, middle - 3, 84, 6);
      context.fillStyle = this.color('var(--accent)');
      context.fillRect(x + 52, middle - 3, 84 * part, 6);
    }
  }

  click(event) {
    const lane = this.lanes[Math.floor((event.clientY - this.box.getBoundingClientRect().top + this.box.scrollTop) / LANE)];
    if (lane?.participant) {
      this.choose(lane);
      this.onOpen(lane.participant.id);
    }
  }

  key(event) {
    const step = { ArrowDown: 1, ArrowUp: -1, PageDown: 20, PageUp: -20 }[event.key];
    const place = this.lanes.findIndex((lane) => lane.participant?.id === this.chosen);
    if (step) {
      event.preventDefault();
      this.choose(this.lanes[Math.min(Math.max(place + (place < 0 ? 1 : step), 0), this.lanes.length - 1)]);
    }
    else if ((event.key === 'Enter' || event.key === ' ') && place >= 0) {
      event.preventDefault();
      this.onOpen(this.chosen);
    }
  }

  choose(lane) {
    const { participant, shards } = lane;
    this.chosen = participant?.id ?? null;
    const y = this.lanes.indexOf(lane) * LANE;
    if (y < this.box.scrollTop || y + LANE > this.box.scrollTop + this.box.clientHeight) {
      this.box.scrollTop = y - 4 * LANE;
    }
    this.box.setAttribute('aria-description', participant ? `${participant.id}, ${count(shards.length)} shards${participant.load > 0 ? `, load ${amount(participant.load)}` : ''}` : '');
    this.draw();
  }

  ring(ids) {
    this.found = new Set(ids);
    const lane = ids.length > 0 ? this.lanes.find((one) => one.shards.some((shard) => this.found.has(shard.id))) : null;
    if (lane) {
      this.choose(lane);
    }
    this.draw();
  }

}
