// The lists: locks, sessions, records and events. The server searches, sorts and pages.
import {Chip, Example, First, Lease, Lock, Name, Nothing, Onward, Pager, Revoked, SESSION_PER_REQUEST, Table, Top, Who,
  lacksRole, limitUsage, parameter, searching, unlessReadsAll, url} from './parts.js';
import {html} from './preact.js';
import {PAGE, began, lasting, load, now, state, to, toLock, update} from './state.js';
import {clock, command, count, details, many, person, plain, shown, size, stamp, whole} from './text.js';

/** The denial of a view that would always be empty without the role read. */
const unlessReadsSome = what => () => state.me.reads_some ? '' : lacksRole(`see ${what}`, 'read');

/** A time that the server counts down. */
const left = seconds => seconds == null ? '' : whole(seconds * 1000 - lasting(0));

// ---------- Locks

const FILTERS = [['', 'All', 'total'], ['waited', 'With waiters', 'waited'], ['long', 'Held over 5 min', 'long_held'],
  ['semaphores', 'Semaphores', 'semaphores']];
const FIRST_ORDER = 'waiters';
const GONE = 'released, or no longer on this page';

function Order({by, label}) {
  const sorted = (parameter('sort') || FIRST_ORDER) === by;
  return html`<a href=${to({sort: by !== FIRST_ORDER && by})}>${label}${sorted && (by === FIRST_ORDER ? ' ↓' : ' ↑')}</a>`;
}
const order = (by, label, kind = '') => [kind, html`<${Order} by=${by} label=${label} />`,
  (parameter('sort') || FIRST_ORDER) !== by ? undefined : by === FIRST_ORDER ? 'descending' : 'ascending'];

function LockRow({lock}) {
  if (lock.gone) {
    return html`<tr data-row><td><${Lock} name=${lock.name} /><div class="under">${GONE}</div></td>
      <td class="dim w1" colspan="3">${GONE}</td><td /><td class="w2" /></tr>`;
  }
  const [holder] = lock.holders;
  const limit = limitUsage(lock);
  const others = lock.capacity > 1 && holder && !limit ? lock.capacity - lock.available - holder.permits : 0;
  const who = limit && lock.holders.length > 1 ? html`<span>${limit.used} holders${limit.limits}</span>`
    : holder && html`<${Who} client=${holder.client} />${limit && html`<span class="dim">${` (${limit.used})`}</span>`}`;
  const held = holder && whole(lasting(holder.seconds));
  return html`<tr data-row>
    <td><${Lock} name=${lock.name} />${holder && html`<div class="under one">
      <span class="line"><${Revoked} claims=${lock.holders} />${who}, ${held}</span></div>`}</td>
    <td class="w1" title=${holder?.client.label}><span class="line"><${Revoked} claims=${lock.holders} />${who}
      ${others > 0 && html`<span class="dim">${' and '}${count(others)} more</span>`}</span></td>
    <td class="w1">${holder && html`${clock(began(holder))}${'\u2002'}<span class="dim">${held}</span>`}</td>
    <td class="num w1">${holder && html`<${Lease} claim=${holder} />`}</td>
    <td class="num wait">${lock.waiting ? count(lock.waiting) : ''}</td><td class="num dim w2">${holder?.token}</td></tr>`;
}

export const locks = {
  tab: 'Locks',
  path: ({p}) => 'locks?' + searching(p),
  list: 'locks',
  key: 'name',
  command() {
    const q = parameter('q');
    const isPrefix = q && state.data.locks.length && state.data.locks.every(lock => lock.name.startsWith(q));
    return command('claviger ls' + url(), isPrefix ? q : '');
  },
  content() {
    const {data, route} = state;
    const ofJobs = parameter('q') && html`<a class="more end" href=${'#/jobs?' + new URLSearchParams({q: parameter('q')})}>Search the jobs</a>`;
    const top = html`<${Top} title="Locks" label="Search name, program or host" end=${ofJobs}>${FILTERS.map(([key, label, n]) =>
      html`<${Chip} label=${label} n=${data[n]} set=${{show: key}} on=${parameter('show') === key} />`)}<//>`;
    if (!data.found) {
      return html`${top}${route.p.size ? html`<${Nothing} what="lock" where="Names, programs and hosts are searched." />` : html`<${First} />`}`;
    }
    return html`${top}<${Table} columns=${[[''], ['w1', '27%'], ['w1', 168], ['w1', 104], ['', 96], ['w2', 168]]}
        head=${[order('name', 'Name'), ['w1', 'Holder'], order('since', 'Since', 'w1'), ['num w1', 'Lease left'],
          order('waiters', 'Waiters', 'num'), ['num w2', 'Token']]}>
      <tbody>${data.locks.map(lock => html`<${LockRow} key=${lock.name} lock=${lock} />`)}</tbody><//>
      <${Pager} found=${data.found} />`;
  },
};

// ---------- Sessions

const SHOWN_NAMES = 3;
/** The first names of a list, of which the server sent only a part if the total is greater. */
const Names = ({names, total}) => html`${names.slice(0, SHOWN_NAMES).map(name => html`<${Lock} name=${name} />`)}
  ${total > SHOWN_NAMES && html`<span class="dim">and ${total > names.length && 'up to '}${count(total - SHOWN_NAMES)} more</span>`}`;

function SessionRow({session}) {
  const {client, holds, waits_for: waits} = session;
  const under = (word, names) => names.slice(0, 2).map(name => html`<div class="under one">${word} ${shown(name)}</div>`);
  return html`<tr data-row=${session.claims > 0 || undefined} class=${session.gone && 'gone'}>
    <td title=${client.label}><${Who} client=${client} />${under('holds', holds)}${under('waits for', waits)}</td>
    <td class="w1 dim">${person(client)}</td>
    <td class="w1"><${Names} names=${holds} total=${session.claims - waits.length} /></td>
    <td class="w1 wait"><${Names} names=${waits} total=${waits.length} /></td>
    <td class="num w1">${whole(lasting(session.age_seconds))}</td>
    <td class="num w2 dim" title="Unless the client renews the session">${left(session.ends_in_seconds)
      || (session.kept ? 'with its locks' : 'with its connection')}</td></tr>`;
}

function SessionCounts({data: {total, clients, recent_writes: writes}}) {
  const sentences = [
    clients && `${many(total - writes, 'session belongs', 'sessions belong')} to ${many(clients, 'client')}, judging by the labels.`,
    writes && `${many(writes, 'session only remembers', 'sessions only remember')} a write, and will end within a minute.`,
  ];
  return html`<p class="sub">${sentences.filter(Boolean).join(' ')}<br />${SESSION_PER_REQUEST}</p>`;
}

export const sessions = {
  tab: 'Sessions',
  denial: unlessReadsAll('the sessions'),
  path: ({p}) => 'sessions?' + searching(p),
  list: 'sessions',
  key: 'id',
  command: () => 'claviger sessions' + url(),
  content() {
    const {data, route} = state;
    const waiting = parameter('waiting');
    const top = html`<${Top} title="Sessions" label="Search program, host or user">
      <${Chip} label="All" n=${data.total} set=${{waiting: ''}} on=${!waiting} />
      <${Chip} label="Waiting" n=${data.waiting} set=${{waiting: 'true'}} on=${waiting} /><//>
      ${data.clients < data.total && html`<${SessionCounts} data=${data} />`}`;
    if (!data.found) {
      return html`${top}${route.p.size ? html`<${Nothing} what="session" where="Programs, hosts and users are searched." />`
        : html`<div class="center"><h1>No client is connected</h1><p class="dim">A session appears here when a client connects.</p></div>`}`;
    }
    return html`${top}<${Table} columns=${[[''], ['w1', 176], ['w1', '26%'], ['w1', '18%'], ['w1', 96], ['w2', 152]]}
        head=${[['', 'Client'], ['w1', 'Process'], ['w1', 'Holds'], ['w1', 'Waits for'], ['num w1', 'Open for'], ['num w2', 'Ends in']]}>
      <tbody>${data.sessions.map(session => html`<${SessionRow} key=${session.id} session=${session} />`)}</tbody><//>
      <${Pager} found=${data.found} />`;
  },
};

// ---------- Records

export const records = {
  tab: 'Records',
  denial: unlessReadsSome('records'),
  path: ({p}) => 'records?' + p,
  list: 'records',
  key: 'key',
  command: () => command('claviger kv list' + url(), parameter('q')),
  content() {
    const {data} = state;
    const top = html`<${Top} title="Records" label="First characters of the key"><span class="dim">${many(data.total, 'record')} ${state.me.reads_all ? 'in all' : `that ${state.me.name} may see`}</span><//>`;
    if (!data.records.length) {
      return html`${top}${parameter('q') ? html`<${Nothing} what="record" where="Only the beginning of the key is searched." />`
        : html`<div class="center"><h1>No record is stored</h1>
            <p class="dim">Records are small values beside the locks, for the state of jobs.</p>
            <${Example} text=${`claviger kv put${url()} jobs/last-run "$(date)"`} /></div>`}`;
    }
    return html`${top}<${Table} columns=${[[''], ['', 96], ['w1', 176], ['w1', 112]]}
        head=${[['', 'Key'], ['num', 'Size'], ['num w1', 'Version'], ['num w1', 'Ends in']]}>
      <tbody>${data.records.map(record => html`<tr key=${record.key} class=${record.gone && 'gone'}><td><${Name} text=${record.key} /></td>
        <td class="num">${size(record.bytes)}</td><td class="num dim w1">${record.version}</td>
        <td class="num w1">${left(record.ends_in_seconds)}</td></tr>`)}</tbody><//>
      <${Onward} first=${parameter('after')} firstLabel="First page" next=${data.more && {after: data.records.at(-1).key}} nextLabel="Next" />`;
  },
};

// ---------- Events

function EventRow({event}) {
  const {client, lock, problem, title} = event;
  const more = details(event);
  return html`<tr data-row=${!!lock || undefined}>
    <td class="dim" title=${new Date(event.time_millis).toISOString()}>${stamp(event.time_millis, now())}</td>
    <td class=${problem ? 'w1 bad' : 'w1'}>${title}</td>
    <td>${lock && html`<${Lock} name=${lock} />`}<div class="under"><span class=${problem && 'bad'}>${title}</span>
      ${client && html`: ${shown(plain(client))}`}${more && html`, ${shown(more)}`}</div></td>
    <td class="w1" title=${client?.label}>${client && html`<${Who} client=${client} />`}</td>
    <td class="dim w1" title=${more}>${shown(more)}</td></tr>`;
}

function Pause() {
  const {paused, unseen} = state;
  const toggle = () => {
    Object.assign(state, {paused: !paused, unseen: 0});
    if (paused) load();
    update();
  };
  return html`<button class="btn end" onclick=${toggle}>${paused ? 'Resume' : 'Pause'}
    ${unseen > 0 && ` (${unseen < PAGE ? unseen : unseen + '+'} new)`}</button>`;
}

export const events = {
  tab: 'Events',
  denial: unlessReadsSome('events'),
  path: ({p}) => 'events?' + searching(p),
  list: 'events',
  key: 'number',
  command: () => command('claviger history' + url(), parameter('lock')),
  content() {
    const {data} = state;
    const lock = parameter('lock'), problems = parameter('problems');
    const top = html`${lock && html`<a class="crumb" href=${toLock(lock)}>← ${shown(lock)}</a>`}
      <${Top} title="Events" label=${lock ? 'Search program or host' : 'Search lock, program or host'} end=${html`<${Pause} />`}>
        <${Chip} label="All" set=${{problems: ''}} on=${!problems} />
        <${Chip} label="Problems" set=${{problems: 'true'}} on=${problems} /><//>`;
    if (!data.events.length) {
      return html`${top}<${Nothing} what="event" where="Grants of less than a second are not recorded, unless they were lost." />`;
    }
    return html`${top}<${Table} columns=${[['', 112], ['w1', 112], [''], ['w1', '27%'], ['w1', '27%']]}
        head=${[['', 'Time (UTC)'], ['w1', 'Event'], ['', 'Lock'], ['w1', 'Client'], ['w1', 'Details']]}>
      <tbody>${data.events.map(event => html`<${EventRow} key=${event.number} event=${event} />`)}</tbody><//>
      <${Onward} first=${parameter('before')} firstLabel="Newest" next=${data.more && {before: data.events.at(-1).number}} nextLabel="Older" />`;
  },
};
