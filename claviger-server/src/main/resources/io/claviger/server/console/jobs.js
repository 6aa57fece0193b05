// Run-once jobs: the list with the last runs of each job, the runs of one job, and the warning of the overview.
import {Example, Name, Nothing, Pager, Table, Top, parameter, url} from './parts.js';
import {html} from './preact.js';
import {now, state, toLock} from './state.js';
import {command, count, many, shown, span, stamp, whole} from './text.js';

const SHOWN_TROUBLED = 5;
const PERIODS = ['hour', 'day', 'week', 'month'];
const BARS = {succeeded: 'succeeded', retried: 'needed several attempts', failed: 'failed', missed: 'missed', running: 'running'};

const JobLink = ({name}) => html`<${Name} text=${name} href=${'#/job/' + encodeURIComponent(name)} />`;
const style = word => ['overdue', 'failed', 'abandoned', 'missed'].includes(word) ? 'bad' : undefined;

/** Any client can write a record, also with a time that no calendar has. */
const when = millis => new Date(millis).toJSON() ? stamp(millis, now()).replace(/^(\d\d:\d\d):00$/, '$1') : '';

const length = run => run.state === 'running' ? Math.max(0, now() - run.started_millis) : (run.duration_seconds ?? 0) * 1000;
const took = run => run.state === 'running' ? whole(length(run)) : run.duration_seconds == null ? '' : span(length(run));
const outcome = run => run.state + (run.exit_status > 0 ? ` (${run.exit_status})` : '');

function condition({state: word, last_run: run, overdue_since_millis: since}) {
  if (word === 'overdue') return run.state === 'running' ? 'overdue, still running' : `overdue for ${whole(now() - since)}`;
  if (word === 'failed') return run.state === 'running' ? 'failed, running again' : `failed, ${many(run.attempts, 'attempt')}`;
  return word === 'running' && run.attempts > 1 ? `running, attempt ${count(run.attempts)}` : word;
}

function due(job) {
  if (job.state === 'overdue') return 'was due ' + when(job.overdue_since_millis);
  return job.expected_millis == null ? '' : (PERIODS.includes(job.schedule) ? 'by ' : 'next ') + when(job.expected_millis);
}

// ---------- Bars: the height is the duration, and both colour and shape tell the outcome

const kind = run => run.state === 'abandoned' ? 'failed' : run.state === 'succeeded' && run.attempts > 1 ? 'retried' : run.state;

function Bars({runs}) {
  const longest = Math.max(1, ...runs.map(length));
  const counts = Object.entries(BARS).map(([name, words]) => [runs.filter(run => kind(run) === name).length, words]);
  const label = counts.filter(([n]) => n).map(pair => pair.join(' ')).join(', ');
  return html`<span class="bars" role="img" aria-label=${label}>${runs.map(run => html`<i class=${'bar ' + kind(run)}
    style=${{'--h': length(run) / longest}} title=${[when(run.started_millis), outcome(run), took(run)].filter(Boolean).join(', ')} />`)}</span>`;
}

const Legend = () => html`<p class="legend">${Object.entries(BARS).map(([name, words]) => html`<span><i class=${'bar ' + name} />${words}</span>`)}
  <span>The height is the duration.</span></p>`;

// ---------- All jobs

const JobRow = ({job}) => html`<tr data-row>
  <td><${JobLink} name=${job.name} /><div class="under"><${Bars} runs=${job.runs} /></div></td>
  <td class=${style(job.state)}>${condition(job)}<div class="under one">${due(job)}</div></td>
  <td class="w1 gauge"><${Bars} runs=${job.runs} /></td><td class="num w2">${took(job.last_run)}</td>
  <td class="w2" title=${job.last_run.host}>${shown(job.last_run.host)}</td><td class="dim w1">${due(job)}</td></tr>`;

const Counts = ({data}) => html`<span class="end dim">${['overdue', 'failed', 'running', 'ok'].filter(word => data[word])
  .map((word, i) => html`${i > 0 && ' · '}<span class=${style(word)}>${count(data[word])} ${word}</span>`)}</span>`;

const Incomplete = () => !state.data.complete && html`<span class="wait">Too many runs to read them all.</span>`;

export const jobs = {
  tab: 'Jobs',
  path: ({p}) => 'job-states?' + p,
  list: 'jobs',
  key: 'name',
  command: () => 'claviger once check' + url(),
  content() {
    const {data, route} = state;
    const top = html`<${Top} title="Jobs" label="First characters of the name" end=${html`<${Counts} data=${data} />`}><${Incomplete} /><//>`;
    if (!data.jobs.length) {
      return html`${top}${parameter('q') || route.p.has('page') ? html`<${Nothing} what="job" where="Only the beginning of the name is searched." />`
        : html`<div class="center"><h1>No run-once job has run</h1>
            <p class="dim">Such a job succeeds once for each key or period, however many hosts start it.</p>
            <${Example} text=${`claviger run${url()} --once-per day hello -- date`} /></div>`}`;
    }
    return html`${top}<${Table} name="jobs" columns=${[[''], ['', 176], ['w1', 291], ['w2', 96], ['w2', '14%'], ['w1', 176]]}
        head=${[['', 'Job'], ['', 'State'], ['w1', 'Last 30 runs'], ['num w2', 'Duration'], ['w2', 'Host'], ['w1', 'Due (UTC)']]}>
      <tbody>${data.jobs.map(job => html`<${JobRow} key=${job.name} job=${job} />`)}</tbody><//>
      <${Pager} found=${data.found} /><${Legend} />`;
  },
};

// ---------- One job

const RunRow = ({run}) => html`<tr>
  <td>${when(run.started_millis)}${run.key && html`<div class="under one">${shown(run.key)}</div>
    <div class="under one">on ${shown(run.host)}</div>`}</td>
  <td class="w1"><${Name} text=${run.key} /></td><td class=${style(run.state)}>${outcome(run)}</td>
  <td class="w1" title=${run.host}>${shown(run.host)}</td>
  <td class=${run.attempts > 1 ? 'num w1 wait' : 'num w1'}>${run.attempts > 0 && count(run.attempts)}</td><td class="num">${took(run)}</td></tr>`;

function Facts({job}) {
  const facts = [
    ['Schedule', job.schedule && html`<code>${shown(job.schedule)}</code>`],
    ['Time zone', job.zone && shown(job.zone)],
    ['Last success (UTC)', job.last_success_millis == null ? 'none' : when(job.last_success_millis)],
    ['Due (UTC)', due(job)],
  ];
  return html`<dl class="facts">${facts.map(([term, value]) => value && html`<dt>${term}</dt><dd class="one">${value}</dd>`)}</dl>`;
}

export const job = {
  title: () => state.route.argument,
  path: ({argument}) => 'job-states?' + new URLSearchParams({name: argument}),
  command: () => command('claviger once check' + url(), state.route.argument),
  content() {
    const name = state.route.argument;
    const found = state.data.jobs.find(each => each.name === name);
    const top = html`<a class="crumb" href="#/jobs">Jobs</a><div class="top"><h1 class="name">${shown(name)}</h1><${Incomplete} /></div>`;
    if (!found) return html`${top}<p class="why">No run is recorded under this name.</p>`;
    return html`${top}<p class="why"><span class=${style(found.state)}>This job ${found.state === 'failed' ? 'has' : 'is'} ${condition(found)}.</span></p>
      <div class="split"><div><${Table} columns=${[[''], ['w1', '24%'], ['', 112], ['w1', '18%'], ['w1', 88], ['', 88]]}
          head=${[['', 'Started (UTC)'], ['w1', 'Key'], ['', 'State'], ['w1', 'Host'], ['num w1', 'Attempts'], ['num', 'Duration']]}>
        <tbody>${found.runs.map(run => html`<${RunRow} run=${run} />`)}</tbody><//></div>
      <aside class="runs"><${Bars} runs=${found.runs} /><${Legend} /><${Facts} job=${found} />
        <a class="more" href=${toLock(name)}>The lock and its history</a></aside></div>`;
  },
};

// ---------- In the overview

export function TroubledJobs() {
  const {answer} = state.extra;
  if (!answer?.jobs.length) return null;
  const {overdue, failed} = answer;
  const hidden = overdue + failed - SHOWN_TROUBLED;
  const title = [overdue && many(overdue, 'job is', 'jobs are') + ' overdue', failed && many(failed, 'job has', 'jobs have') + ' failed'];
  return html`<section class="troubled"><h1 class="lead">${title.filter(Boolean).join(', and ')}</h1>
    <${Table} columns=${[[''], ['', 176], ['w1', 176]]} head=${[['', 'Job'], ['', 'State'], ['w1', 'Due (UTC)']]}>
      <tbody>${answer.jobs.slice(0, SHOWN_TROUBLED).map(each => html`<tr key=${each.name} data-row><td><${JobLink} name=${each.name} /></td>
        <td class="bad">${condition(each)}</td><td class="dim w1">${due(each)}</td></tr>`)}</tbody><//>
    ${hidden > 0 && html`<a class="more" href="#/jobs">${many(hidden, 'more job')}</a>`}</section>`;
}
