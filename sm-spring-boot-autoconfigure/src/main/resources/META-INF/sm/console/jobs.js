// Jobs, and a page of one job's shards. The server sorts and counts, so the number of shards does not matter here.
import { h, byId, put, table, pager, button, none, outdated, count, plural, clock, shards as some } from './dom.js';
import { get, poll } from './api.js';
import { model, now } from './model.js';
import { actions, changeJob } from './operations.js';

const INTERVAL = 2000;

const PAGE = 5;

// What the user looks at. Until a job is chosen, that is the first one.
const wanted = { job: null, shard: '', offset: 0 };

let shown = null;

let problem = null;

let refresh = null;

async function read() {
  const { shard, offset } = wanted;
  const { jobs } = await get('jobs');
  const job = (jobs.find((one) => one.job === wanted.job) ?? jobs[0])?.job;
  if (job === undefined) {
    return { jobs, page: null };
  }
  const page = await get('jobs', { job, offset, limit: PAGE });
  const found = shard === '' ? null : await get('jobs', { job, shard }).catch((error) => ({ missing: error.message }));
  return { jobs, page: { ...page, offset, found } };
}

function look(at) {
  Object.assign(wanted, at);
  refresh();
}

function choose(job) {
  byId('job-find').value = '';
  look({ job, shard: '', offset: 0 });
}

export function prepareJobs(changed) {
  byId('job-find').addEventListener('input', (event) => look({ job: shown.job, shard: event.target.value }));
  refresh = poll(INTERVAL, read, (result, failure) => {
    problem = failure;
    if (result) {
      model.jobs = result.jobs;
      shown = result.page;
    }
    changed();
  });
}

export function showJobs() {
  byId('jobs').hidden = byId('to-jobs').hidden = !shown && !problem;
  put(byId('jobs-note'), outdated(problem));
  byId('jobs').lastElementChild.hidden = !shown;
  if (!shown) {
    return;
  }
  put(byId('job-list'), runs('Job', model.jobs, ({ job }) => h('button', { class: 'plain', onclick: () => choose(job), 'aria-pressed': String(job === shown.job) }, job)));
  put(byId('job-title'), `Shards of ${shown.job}`);
  put(byId('job-note'), [count(shown.total), shown.failing && `${count(shown.failing)} failing`, shown.overdue && `${count(shown.overdue)} overdue`]
    .filter(Boolean).join(', '));
  const { found } = shown;
  put(byId('job-shards'), found?.missing ? h('div', {}, h('em', { class: 'bad' }, found.missing)) : runs('Shard', found ? [found] : shown.shards, ({ shard }) => shard),
    !found && pager(shown.offset, PAGE, shown.total, (offset) => look({ job: shown.job, offset })));
}

const runs = (first, rows, name) => table([first, 'State', 'Last success', 'Last failure', 'Next run', actions('Actions')], rows.map((row) => [
  name(row),
  states(row),
  time(row.lastSuccess, 'never'),
  [time(row.lastFailure, 'never'), row.error && [' ', h('code', { title: row.error }, simple(row.error))]],
  nextRun(row),
  [jobButton(row, 'run', 'Run now'), !allPaused(row) && jobButton(row, 'pause', 'Pause'), (allPaused(row) || somePaused(row)) && jobButton(row, 'resume', 'Resume')],
]));

// Only the row of a whole job counts shards.
const allPaused = (row) => (row.totalShards > 0 ? row.pausedShards === row.totalShards : row.paused);

const somePaused = (row) => row.pausedShards > 0 && !allPaused(row);

function states(row) {
  const paused = somePaused(row) ? `${count(row.pausedShards)} of ${count(row.totalShards)} paused` : allPaused(row) && 'paused';
  const pills = [[row.failing && 'failing', 'bad'], [row.overdue && 'overdue', 'warn'], [paused, 'idle'], [row.running && 'running', '']].filter(([state]) => state);
  return (pills.length > 0 ? pills : [['idle', 'idle']]).map(([state, level]) => h('span', { class: `pill ${level}`, title: state === 'running' ? `on ${row.runningOn} since ${row.runningSince}` : state }, state));
}

const time = (at, otherwise) => (at ? clock(at, true) : none(otherwise));

// A job's next run is the earliest of its shards, so it may be due since before another shard's success.
function nextRun({ nextRun: at, lastSuccess }) {
  const due = at && Date.parse(at) <= Math.max(now(), lastSuccess ? Date.parse(lastSuccess) : 0);
  return due ? h('span', { title: `since ${clock(at, true)}` }, 'due') : time(at, 'none');
}

const simple = (type) => type.slice(type.lastIndexOf('.') + 1);

const jobButton = ({ job, shard }, action, label) => button(action, label, () => changeJob(action, job, shard ?? undefined));

const troubled = () => model.jobs.filter((job) => job.failing || job.overdue);

export const jobsAre = (number, state) => `${plural(number, 'job is', 'jobs are')} ${state}.`;

export function jobIssues() {
  return troubled().map(({ job, failing, error }) => {
    const number = shown?.job === job && shown.total > 1 ? shown[failing ? 'failing' : 'overdue'] : 0;
    return {
      headline: jobsAre(troubled().filter((other) => other.failing === failing).length, failing ? 'failing' : 'overdue'), part: 'jobs',
      level: '', what: [h('b', {}, `Job ${job}`), failing ? ' fails' : ' is overdue', number ? ` for ${count(number)} of ${some(shown.total)}` : '', failing && error ? ':' : '.'],
      code: failing ? error : null,
      soft: failing ? 'The log of the instance that ran it has the message.' : 'A run is due and has not started. Its shard has no owner, or it waits for other runs.',
      details: () => {
        choose(job);
        byId('jobs').scrollIntoView();
      },
    };
  });
}
