// Charts of five minutes, with one point a second. Pointing at one chart reads all of them at that second.
import {html} from './preact.js';
import {state, update} from './state.js';
import {clock, count, span} from './text.js';

const SECONDS = 299;
const HEIGHT = 100;

/** Three marks: 0 and two round numbers, or three powers of ten if times are compared. */
function marksOf(keys, log) {
  const top = Math.max(...state.rates.flatMap(second => keys.map(key => second[key] ?? 0)), 0);
  if (log) {
    const step = Math.max(1, Math.ceil((Math.log10(Math.max(top, 1)) + 1) / 2));
    return [0, 1, 2].map(i => 10 ** (i * step - 1));
  }
  const unit = 10 ** Math.max(0, Math.floor(Math.log10(top || 1)));
  const round = Math.max(2, [1, 2, 4, 6, 10].find(n => n * unit >= top) * unit);
  return [0, round / 2, round];
}

function Chart({keys, log, format}) {
  const {rates, picked} = state;
  const marks = marksOf(keys, log);
  const end = rates.at(-1)?.time_millis ?? 0;
  const across = second => SECONDS - (end - second.time_millis) / 1000;
  const height = value => HEIGHT * (log
    ? Math.log(Math.max(value, marks[0]) / marks[0]) / Math.log(marks[2] / marks[0])
    : value / marks[2]);
  const line = key => {
    let path = '', pen = 'M';
    for (const second of rates) {
      if (second[key] == null) {
        pen = 'M';
      } else {
        path += `${pen}${across(second).toFixed(1)} ${(HEIGHT - height(second[key])).toFixed(1)}`;
        pen = 'L';
      }
    }
    return path;
  };
  return html`<div class="chart" aria-hidden="true">
    ${marks.map(mark => html`<div class="mark" style=${{bottom: height(mark) + '%'}}><span>${format(mark)}</span></div>`)}
    <svg viewBox="0 0 ${SECONDS} ${HEIGHT}" preserveAspectRatio="none">${keys.map(key => html`<path d=${line(key)} />`)}</svg>
    <div class="at" style=${{left: picked === null ? 0 : across(rates[picked]) / SECONDS * 100 + '%'}} /></div>`;
}

function Stat({title, format, lines, log, mark}) {
  // A quiet second has no times. Then the newest ones of the chart are shown, with their time of day.
  const second = state.picked === null ? state.rates.findLast(each => each[lines[0][1]] != null) : state.rates[state.picked];
  const earlier = state.picked === null && second && second !== state.rates.at(-1);
  const value = key => second?.[key] == null ? '–' : format(second[key]);
  return html`<div class="stat"><h2>${title}${earlier && html`<span class="dim when">${' at '}${clock(second.time_millis)}</span>`}</h2>
    <dl>${lines.map(([label, key]) => html`<div><dt>${label}</dt><dd>${value(key)}</dd></div>`)}</dl>
    <${Chart} keys=${lines.map(([, key]) => key)} log=${log} format=${mark} /></div>`;
}

function pick(event) {
  const box = event.currentTarget.querySelector('.chart').getBoundingClientRect();
  const end = state.rates.at(-1)?.time_millis;
  const time = end - SECONDS * 1000 * (1 - (event.clientX - box.left) / box.width);
  const at = event.type === 'pointermove' ? state.rates.findIndex(second => second.time_millis >= time) : -1;
  state.picked = at < 0 || event.clientX < box.left ? null : at;
  update();
}

const Charts = ({children}) => html`<div class=${state.picked === null ? undefined : 'picking'} onpointermove=${pick} onpointerleave=${pick}>
  ${children}
  <div class="axis"><span>5 min ago</span>
    <span>${state.picked === null ? 'now' : clock(state.rates[state.picked].time_millis)}</span></div></div>`;

const decade = ms => ms < 1000 ? ms + ' ms' : count(ms / 1000) + ' s';
const Times = ({title, of}) => html`<${Stat} title=${title} format=${span} mark=${decade} log
  lines=${[['p99', of + '_p99'], ['p50', of + '_p50']]} />`;

export const LockCharts = () => html`<${Charts}>
  <${Stat} title="Per second" format=${count} mark=${count} lines=${[['Grants', 'grants'], ['Hand-offs', 'hand_offs']]} />
  <${Times} title="Time to get a lock" of="wait" />
  <${Times} title="Time a lock is held" of="hold" /><//>`;

export const DiskChart = () => html`<${Charts}><${Times} title="Time to confirm a change" of="confirm" /><//>`;
