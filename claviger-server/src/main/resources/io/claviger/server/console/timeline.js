// The runs of all jobs over time: a lane for each job, with a mark wherever a run began or was missed.
import {Chip, Name, Nothing, Onward, Top, parameter, searching, url} from './parts.js';
import {html} from './preact.js';
import {now, state, to} from './state.js';
import {count, exact, many, shown, stamp} from './text.js';

/** By their numbers in a mark. */
const STATES = ['', 'succeeded', 'running', 'missed', 'failed'];
const LABELS = {failed: 'Failed', missed: 'Missed', running: 'Running', succeeded: 'Succeeded'};
const LENGTHS = {6: '6 h', 24: '24 h', 72: '3 days', 168: '7 days'};
const TICKS = 4;

const hours = () => parameter('hours') || '24';
const timeAt = share => state.data.since_millis + share * (state.data.time_millis - state.data.since_millis);
const summary = counts => Object.keys(LABELS).filter(word => counts[word]).map(word => `${count(counts[word])} ${word}`).join(', ');

function Mark({mark: [first, last, number, runs, host], hosts}) {
  const {slots} = state.data;
  const what = runs > 1 ? `${many(runs, 'run')}, ${number === 1 ? 'all' : 'at least one'} ${STATES[number]}` : STATES[number];
  return html`<i class=${'mark ' + STATES[number]} title=${`About ${exact(timeAt(first / slots))}: ${what}${host < 0 ? '' : ' on ' + hosts[host]}`}
    style=${{left: 100 * first / slots + '%', width: 100 * (last - first + 1) / slots + '%'}} />`;
}

const Hosts = ({job}) => html`${job.hosts.map((host, i) => html`${i > 0 && ', '}<a href=${to({host})}>${shown(host)}</a>`)}${job.more_hosts && ', …'}`;

const Lane = ({job}) => html`<li class=${job.gone && 'gone'}>
  <${Name} text=${job.name} href=${'#/job/' + encodeURIComponent(job.name)} />
  <span class="lane" role="img" aria-label=${summary(job.counts)}>${job.marks.map(mark => html`<${Mark} mark=${mark} hosts=${job.hosts} />`)}</span>
  <span class="hosts dim one" title=${job.hosts.join(', ')}><${Hosts} job=${job} /></span></li>`;

const Axis = () => html`<li class="times dim" aria-hidden="true"><span>UTC</span>
  <span class="ticks">${Array.from({length: TICKS + 1}, (_, i) => html`<span>${stamp(timeAt(i / TICKS), now()).replace(/(\d\d:\d\d):\d\d/, '$1')}</span>`)}</span>
  <span class="hosts">Hosts</span></li>`;

function Filters({counts}) {
  const show = parameter('show');
  return html`<${Chip} label="All" set=${{show: ''}} on=${!show} />
    ${Object.entries(LABELS).filter(([word]) => counts[word] || word === show)
      .map(([word, label]) => html`<${Chip} label=${label} n=${counts[word] ?? 0} set=${{show: word}} on=${word === show} />`)}`;
}

const Choices = () => html`<div class="chips choices">
  ${Object.entries(LENGTHS).map(([length, label]) => html`<${Chip} label=${label} set=${{hours: length}} on=${length === hours()} />`)}
  ${parameter('host') && html`<${Chip} label=${html`Only on ${shown(parameter('host'))} ✕`} set=${{host: ''}} on />`}</div>`;

export const timeline = {
  title: () => 'Timeline',
  path: ({p}) => 'job-timeline?' + searching(p, 'search'),
  command: () => `claviger once ls${url()} --since ${Number(hours())}h`,
  content() {
    const {data, route} = state;
    const top = html`<a class="crumb" href="#/jobs">Jobs</a>
      <${Top} title="Timeline" label="Search name" end=${!data.complete && html`<span class="wait">Too many runs to read them all.</span>`}>
        <${Filters} counts=${data.counts} /><//><${Choices} />`;
    if (!data.jobs.length) {
      return html`${top}${route.p.size ? html`<${Nothing} what="run" where="The names of jobs are searched." />`
        : html`<div class="center"><h1>No job has run in this time</h1></div>`}`;
    }
    return html`${top}<ol class="timeline"><${Axis} />${data.jobs.map(job => html`<${Lane} key=${job.name} job=${job} />`)}</ol>
      <${Onward} first=${route.p.has('after')} firstLabel="First page" next=${data.more && {after: data.jobs.at(-1).name}} nextLabel="Next" />
      <p class="legend">${Object.keys(LABELS).map(word => html`<span><i class=${'mark ' + word} />${word}</span>`)}
        <span>Select a host to see only its runs.</span></p>`;
  },
};
