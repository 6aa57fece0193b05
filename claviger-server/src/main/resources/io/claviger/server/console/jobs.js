// Run-once jobs: the list with the last runs of each job, the runs of one job, and the warning of the overview.
import {FailedAttempts} from './attempts.js';
import {Chip, Command, Example, Name, Nothing, Onward, Pager, Table, Top, Unread, exactly, parameter, searching, url, when} from './parts.js';
import {html} from './preact.js';
import {extraProblem, now, state, toLock} from './state.js';
import {command, count, many, option, quote, shown, signalOf, span, whole} from './text.js';

const SHOWN_TROUBLED = 5;
const TIMED_OUT = 124;
const PERIODS = ['hour', 'day', 'week', 'month'];
const STATES = {overdue: 'Overdue', failed: 'Failed', running: 'Running', ok: 'OK', muted: 'Muted'};
const BARS = {succeeded: 'succeeded', retried: 'needed several attempts', failed: 'failed', missed: 'missed', running: 'running'};

const JobLink = ({name}) => html`<${Name} text=${name} href=${'#/job/' + encodeURIComponent(name)} />`;
const style = word => ['overdue', 'failed', 'abandoned', 'missed'].includes(word) ? 'bad' : undefined;

const isMuted = job => job.muted_until_millis != null;
const alarm = job => isMuted(job) ? 'dim' : style(job.state) ?? (job.warnings?.length ? 'wait' : undefined);

const length = run => run.state === 'running' ? Math.max(0, now() - run.started_millis) : (run.duration_seconds ?? 0) * 1000;
const took = run => run.state === 'running' ? whole(length(run)) : run.duration_seconds == null ? '' : span(length(run));
const outcome = ({state: word, exit_status: status, stopped}) => stopped ? 'stopped' : !(status > 0) ? word
  : `${signalOf(status) ? 'killed' : status === TIMED_OUT ? 'timed out' : word} (${status})`;

/** A sentence about an exit status that says more than that the command has failed. */
const meaning = ({exit_status: status}) => signalOf(status) ? `Status ${status} means that signal ${signalOf(status)} killed it.`
  : status === TIMED_OUT ? `Status ${status} means that it reached its time limit.` : '';

/** If the last run of a failed job is not such a run, a later start has failed. */
const isUnsuccessful = run => run.attempts > 0 && run.state !== 'succeeded';

function condition({state: word, last_run: run, overdue_since_millis: since, warnings, missed_runs: missed, waiting_start: waiting}) {
  if (word === 'running' && waiting && run.state !== 'running') return 'waiting for its lock';
  if (word === 'failed' && run.stopped) return 'failed, stopped';
  if (word === 'overdue') return run.state === 'running' ? 'overdue, still running' : `overdue for ${whole(now() - since)}`;
  if (word === 'failed' && run.state === 'running') return 'failed, running again';
  if (word === 'failed') return isUnsuccessful(run) ? `failed, ${many(run.attempts, 'attempt')}` : 'failed to start';
  if (warnings?.length) return `${word}, with a warning`;
  if (word === 'running' && run.state === 'failed') return 'about to retry';
  if (word === 'ok' && missed > 0) return 'ok, with missed runs';
  return word === 'running' && run.attempts > 1 ? `running, attempt ${count(run.attempts)}` : word;
}

/** A row for a whole reason. It spans the first two columns, which every width shows, and reaches across the others. */
const ReasonRow = ({text}) => text && html`<tr class="cause"><td colspan="2"><div>${shown(text)}</div></td></tr>`;

const lastFailure = run => [run.host && `On ${run.host}:`, meaning(run), run.reason || (!meaning(run) && outcome(run))].filter(Boolean).join(' ');

const lastReason = ({last_run: run, failure, warnings = [], pauses = []}) =>
  [...pauses, isUnsuccessful(run) && run.state !== 'running' ? lastFailure(run) : failure ?? run.reason, ...warnings].filter(Boolean).join('; ');

const lastStart = run => html`${when(run.started_millis)}<span class="dim">${' on '}${shown(run.host)}</span>`;

const lastSuccess = job => job.last_success_millis == null ? 'never' : when(job.last_success_millis);

function due(job) {
  if (job.state === 'overdue') return ['was due ', when(job.overdue_since_millis)];
  if (job.expected_millis == null) return '';
  if (job.expected_millis <= now()) return ['was due ', when(job.expected_millis)];
  if (!PERIODS.includes(job.schedule)) return ['next ', when(job.expected_millis)];
  // The next run may come at any time of the next period. Only the end of that period is known.
  return job.watched ? ['overdue ', when(job.expected_millis)] : '';
}

// ---------- Bars: the height is the duration, and both colour and shape show the outcome

const kind = run => run.state === 'abandoned' ? 'failed' : run.state === 'succeeded' && run.attempts > 1 ? 'retried' : run.state;

function Bars({runs}) {
  const maxLength = Math.max(1, ...runs.map(length));
  const counts = Object.entries(BARS).map(([name, words]) => [runs.filter(run => kind(run) === name).length, words]);
  const label = counts.filter(([n]) => n).map(pair => pair.join(' ')).join(', ');
  return html`<span class="bars" role="img" aria-label=${label}>${runs.map(run => html`<i class=${'bar ' + kind(run)}
    style=${{'--h': length(run) / maxLength}} title=${[exactly(run.started_millis), outcome(run), took(run)].filter(Boolean).join(', ')} />`)}</span>`;
}

const Legend = () => html`<p class="legend">${Object.entries(BARS).map(([name, words]) => html`<span><i class=${'bar ' + name} />${words}</span>`)}
  <span>The height is the duration.</span></p>`;

// ---------- All jobs

const JobRow = ({job}) => html`<tr data-row class=${job.gone && 'gone'}>
  <td><${JobLink} name=${job.name} /><div class="under"><${Bars} runs=${job.runs} /></div>
    <div class="under one">${lastStart(job.last_run)}</div></td>
  <td class=${alarm(job)} title=${job.failure}>${job.paused ? 'paused' : isMuted(job) ? 'muted' : condition(job)}
    <div class="under one">${due(job)}</div><div class="under">${took(job.last_run) && html`took ${took(job.last_run)}, `}success ${lastSuccess(job)}</div></td>
  <td class="w1 gauge"><${Bars} runs=${job.runs} /></td><td class="num w2">${took(job.last_run)}</td>
  <td class="w2" title=${[job.schedule, job.zone].filter(Boolean).join(' in ')}><code>${shown(job.schedule ?? '')}</code></td>
  <td class="w2">${lastSuccess(job)}</td><td class="dim w1">${due(job)}</td>
  <td class="w1" title=${job.last_run.host}>${lastStart(job.last_run)}</td></tr>
  <${ReasonRow} text=${lastReason(job)} />`;

function Filters({data}) {
  const show = parameter('show');
  const total = Object.keys(STATES).reduce((sum, word) => sum + data[word], 0);
  return html`<${Chip} label="All" n=${total} set=${{show: ''}} on=${!show} />
    ${Object.entries(STATES).filter(([word]) => data[word] || word === show)
      .map(([word, label]) => html`<${Chip} label=${label} n=${data[word]} set=${{show: word}} on=${word === show} />`)}`;
}

const Unwatched = ({n}) => n > 0 && html`<p class="sub">
  ${`The Overview and the alerts leave out ${many(n, 'failed job')}, whose schedule is not watched.`}</p>`;

const Incomplete = () => !state.data.complete && html`<span class="wait">Too many runs to read them all.</span>`;

export const jobs = {
  tab: 'Jobs',
  path: ({p}) => 'job-states?' + searching(p, 'search'),
  list: 'jobs',
  key: 'name',
  command: () => 'claviger once check' + url(),
  content() {
    const {data, route} = state;
    const top = html`<${Top} title="Jobs" label="Search name or host"
      end=${html`<${Incomplete} /><a class="more end" href="#/timeline">Timeline</a>`}><${Filters} data=${data} /><//>
      <${Unwatched} n=${data.failed_unwatched} />`;
    if (!data.jobs.length) {
      return html`${top}${route.p.size ? html`<${Nothing} what="job" where="Names, and the hosts of the last runs, are searched." />`
        : html`<div class="center"><h1>No run-once job has run</h1>
            <p class="dim">Such a job succeeds once for each key or period, however many hosts start it.</p>
            <${Example} text=${`claviger run${url()} --once-per day hello -- date`} /></div>`}`;
    }
    return html`${top}<div class="rows"><${Table} name="jobs" columns=${[[''], ['', 176], ['w1', 171], ['w2', 88], ['w2', 120], ['w2', 112], ['w1', 152], ['w1', 160]]}
        head=${[['', 'Job'], ['', 'State'], ['w1', 'Last 30 runs'], ['num w2', 'Duration'], ['w2', 'Schedule'], ['w2', 'Last success'],
          ['w1', 'Due'], ['w1', 'Last start']]}>
      <tbody>${data.jobs.map(job => html`<${JobRow} key=${job.name} job=${job} />`)}</tbody><//></div>
      <${Pager} found=${data.found} /><${Legend} />`;
  },
};

// ---------- One job

const RunRow = ({run}) => html`<tr>
  <td>${when(run.started_millis)}${run.key && html`<div class="under one">${shown(run.key)}</div>`}
    ${run.host && html`<div class="under one">on ${shown(run.host)}</div>`}</td>
  <td class="w1"><${Name} text=${run.key} /></td><td class=${style(run.state)}>${outcome(run)}</td>
  <td class="w1" title=${run.host}>${shown(run.host)}</td>
  <td class=${run.attempts > 1 ? 'num w1 wait' : 'num w1'}>${run.attempts > 0 && count(run.attempts)}</td><td class="num">${took(run)}</td></tr>
  <${ReasonRow} text=${run.reason} />`;

function Facts({job}) {
  const tolerance = job.tolerance_seconds || job.configured_tolerance_seconds;
  const facts = [
    ['Schedule', job.schedule && job.schedule.split('; ').map(line => html`<div class="one" title=${line}><code>${shown(line)}</code></div>`)],
    ['Time zone', job.zone && shown(job.zone)],
    ['Tolerance', tolerance > 0 && span(tolerance * 1000)],
    ['Last success', lastSuccess(job)],
    ['Due', due(job)],
    [job.paused ? 'Silent until' : 'Mute ends', isMuted(job) && when(job.muted_until_millis)],
  ];
  return html`<dl class="facts">${facts.map(([term, value]) => value && html`<dt>${term}</dt><dd class="one">${value}</dd>`)}</dl>`;
}

const sentence = text => html`${' '}${shown(text[0].toUpperCase() + text.slice(1).replace(/\.$/, ''))}.`;

function StatusLine({job}) {
  const {failure, idle_starts: idle} = job;
  return html`<p class="why"><span class=${alarm(job)}>This job ${job.state === 'failed' ? 'has' : 'is'} ${condition(job)}.</span>
    ${job.waiting_start && html`${' '}It was started ${when(job.waiting_start.time_millis)} on ${shown(job.waiting_start.host)}, and has not got its lock.`}
    ${job.pauses?.map(pause => sentence('it is ' + pause))}
    ${isMuted(job) && !job.paused && ' It is muted, so it raises no alert.'}
    ${failure && sentence(failure)}${failure && isUnsuccessful(job.last_run) && ' ' + meaning(job.last_run)}
    ${job.missed && sentence(job.missed)}
    ${job.warnings?.map(warning => html`${' '}Warning: ${shown(warning.replace(/\.$/, ''))}.`)}
    ${idle && html`${' '}${many(idle.count, 'start')} did nothing, the last ${when(idle.last_millis)} on ${shown(idle.host)}.
      ${' '}Does its scheduler have another schedule or zone?`}</p>`;
}

/** Returns whether a text can be one word in the middle of a command. */
const isWord = text => !/^-|\0|\n$/.test(text);

/** Spring's schedules have six fields, and other libraries record none. */
const isCliSchedule = schedule => PERIODS.includes(schedule) || schedule.split('; ').every(line => /^(@\w+|\S+( \S+){4})$/.test(line));

/**
 * Returns a sentence, and a command that repeats the job. The record does not have the job's own command.
 * A repetition records when the next run is overdue, so "claviger run" serves only if it can record the same.
 */
function rerunCommand({name, state: word, schedule, zone, watched, configured_tolerance_seconds: tolerance, last_run: run}) {
  if (![name, schedule ?? '', zone ?? '', run.key].every(isWord)) return [];
  if (schedule != null && !(watched && tolerance != null && isCliSchedule(schedule))) {
    return run.attempts ? ['Let its program repeat the last run:', `claviger once forget${url()} ${quote(name)} ${quote(run.key)}`] : [];
  }
  // With the period, a repetition on the next day would use up that day's run.
  const byKey = schedule == null || (PERIODS.includes(schedule) && word === 'failed');
  const once = byKey ? `--once ${quote(run.key)}` : `--once-per ${quote(schedule)}`;
  const late = tolerance && !byKey ? ` --tolerance ${option(Math.round(tolerance * 1000))}` : '';
  return ['Repeat it, with its own COMMAND:',
    `${zone ? `TZ=${quote(zone)} ` : ''}claviger run${url()} --again ${once}${late} ${quote(name)} -- COMMAND`];
}

function Commands({job}) {
  const mute = time => command(`claviger once mute${url()} --for ${time}`, job.name);
  const commands = [
    rerunCommand(job),
    job.paused ? [] : isMuted(job) ? ['End the mute:', mute('0')] : job.schedule == null ? [] : ['Silence its alerts:', mute('2d')],
    job.paused ? ['End the pause:', command('claviger once resume' + url(), job.name)]
      : ['Hold it back:', command(`claviger once pause${url()} --for 2h`, job.name)],
    job.last_run.state === 'running' ? ['Stop this run for good:', command('claviger once stop' + url(), job.name)] : [],
    ['Retire it, and delete its runs:', command(`claviger once forget${url()} --all`, job.name)],
  ];
  return commands.map(([purpose, text]) => text && html`<p class="dim">${purpose}</p><${Command} text=${text} />`);
}

export const job = {
  title: () => state.route.argument,
  path: ({argument, p}) => 'job-states?' + new URLSearchParams([['name', argument], ...p]),
  extra: ({argument}) => 'job-attempts?' + new URLSearchParams({name: argument}),
  command: () => command('claviger once check' + url(), state.route.argument),
  content() {
    const name = state.route.argument;
    const found = state.data.jobs.find(each => each.name === name);
    const top = html`<a class="crumb" href="#/jobs">Jobs</a><div class="top"><h1 class="name">${shown(name)}</h1><${Incomplete} /></div>`;
    if (!found) {
      return html`${top}<p class="why">${state.extra.isDenied ? shown(state.extra.problem + '.') : 'No run is recorded under this name.'}</p>`;
    }
    const older = found.older && {before: String(found.older.started_millis), before_key: found.older.key};
    return html`${top}<${StatusLine} job=${found} />
      <div class="split"><div class="rows">
        ${extraProblem() ? html`<${Unread} what="failed attempts" />` : html`<${FailedAttempts} attempts=${state.extra.answer?.attempts} />`}
        <${Table} columns=${[[''], ['w1', '24%'], ['', 128], ['w1', '18%'], ['w1', 88], ['', 88]]}
          head=${[['', 'Started'], ['w1', 'Key'], ['', 'State'], ['w1', 'Host'], ['num w1', 'Attempts'], ['num', 'Duration']]}>
        <tbody>${found.runs.map(run => html`<${RunRow} run=${run} />`)}</tbody><//>
        <${Onward} first=${state.route.p.has('before')} firstLabel="Newest runs" next=${older} nextLabel="Older runs" /></div>
      <aside class="runs"><${Bars} runs=${found.runs} /><${Legend} /><${Facts} job=${found} />
        <a class="more" href=${toLock(name)}>The lock and its history</a><${Commands} job=${found} /></aside></div>`;
  },
};

// ---------- In the overview

const TroubledRow = ({job}) => html`<tr data-row>
  <td><${JobLink} name=${job.name} /></td><td class=${alarm(job)}>${condition(job)}</td><td class="dim w1">${due(job)}</td></tr>
  <${ReasonRow} text=${lastReason(job)} />`;

export function TroubledJobs() {
  const {answer: response} = state.extra;
  if (extraProblem()) return html`<section class="troubled"><${Unread} what="jobs" /></section>`;
  if (!response?.jobs.length) return null;
  const {overdue, failed, warned = 0} = response;
  const hidden = overdue + failed + warned - SHOWN_TROUBLED;
  const title = [overdue && many(overdue, 'job is', 'jobs are') + ' overdue', failed && many(failed, 'job has', 'jobs have') + ' failed',
    warned && many(warned, 'job has', 'jobs have') + ' a warning'];
  return html`<section class="troubled rows"><h1 class="lead">${title.filter(Boolean).join(', and ')}</h1>
    <p class="sub">This counts the jobs that <code>claviger once check</code> covers. <a href="#/jobs">Jobs</a> lists all.</p>
    <${Table} columns=${[[''], ['', 176], ['w1', 176]]} head=${[['', 'Job'], ['', 'State'], ['w1', 'Due']]}>
      <tbody>${response.jobs.slice(0, SHOWN_TROUBLED).map(each => html`<${TroubledRow} key=${each.name} job=${each} />`)}</tbody><//>
    ${hidden > 0 && html`<a class="more" href="#/jobs">${many(hidden, 'more job')}</a>`}</section>`;
}
