// One lock: why clients wait, who is next, what happened before, and how to revoke the lock.
import {Command, Lease, Table, Who, isDetached, lacksRole, limitUsage, url, unlisted} from './parts.js';
import {html, useEffect, useRef} from './preact.js';
import {ask, began, lasting, load, now, state, update} from './state.js';
import {command, count, details, isHiddenWait, isLdlmClient, isRunCommand, many, person, plain, shown, stamp, whole} from './text.js';

const UNUSUAL = 3;
const SHOWN_GRANTS = 5;
const READERS = 2 ** 31 - 1;
const isReadWrite = lock => lock.capacity === READERS;

/** The server sends one wait without a client for the locks of a circle that the caller may not see. */
const waitsFor = ({client, lock}) => isHiddenWait(client, lock) ? 'other clients wait for locks that you may not see'
  : `${plain(client)} waits for ${lock}`;

const leaseLeft = claim => whole(Math.ceil(claim.lease_left_seconds - lasting(0) / 1000) * 1000);

/** One sentence: who holds the lock, whether that is normal, and who waits. */
function why({lock, usual_seconds: usual, suspected_cycle: circle}) {
  const [holder] = lock.holders;
  const waits = lock.waiting ? `, and ${many(lock.waiting, 'client waits', 'clients wait')} for it.` : '; no client waits for it.';
  if (circle.length === 1 && circle[0].lock === lock.name) {
    return `${plain(circle[0].client)} holds this lock and also waits for it.`
      + ' That is normal for a program with several threads, but a deadlock if one thread does both.';
  }
  if (circle.length) {
    return circle.map(waitsFor).join(', ') + ': it seems that none of them can go on.';
  }
  if (!holder) return `No client holds this lock now${waits}`;
  const held = lasting(holder.seconds);
  if (holder.kept) {
    const left = whole(holder.lease_left_seconds * 1000 - lasting(0));
    return `${plain(holder.client)} has ended, but --at-least keeps the lock for another ${left}${waits}`;
  }
  if (holder.parked) return `The holder has handed this lock off, and no client has adopted it yet${waits}`;
  if (holder.revoked && isDetached(holder)) {
    return `This lock was revoked from ${plain(holder.client)}, which has no process to notify.`
      + ` It stays until claviger release, or for another ${leaseLeft(holder)}${waits}`;
  }
  if (holder.revoked) return `This lock was revoked from ${plain(holder.client)}. It becomes free when the client has stopped${waits}`;
  const limit = limitUsage(lock);
  if (limit) return `This lock has ${limit.used} holders${limit.limits}. The first is ${plain(holder.client)}, for ${whole(held)}${waits}`;
  if (lock.capacity > 1 && holder.permits < lock.capacity) {
    const taken = lock.capacity - lock.available;
    const all = isReadWrite(lock) ? many(taken, 'client holds this lock as a reader', 'clients hold this lock as readers')
      : `${lock.available ? `${count(taken)} of ${count(lock.capacity)}` : `All ${count(taken)}`} permits are held`;
    return `${all}, the first by ${plain(holder.client)} for ${whole(held)}${waits}`;
  }
  const times = usual ? Math.floor(held / 1000 / usual) : 0;
  return `${plain(holder.client)} has held this lock for ${whole(held)}`
    + `${times >= UNUSUAL ? `, ${count(times)} times longer than usual` : ''}${waits}`;
}

const canStop = claim => state.data.may_unlock && !claim.parked;

/** The first two cells of a holder or a waiter. They name its limit if others have another one. */
function Client({claim, hasLimits}) {
  const {client} = claim;
  return html`<td title=${client.label}><span class="line">
      ${hasLimits && html`<span class="dim">${`limit ${count(claim.limit)}: `}</span>`}<${Who} client=${client} /></span>
      <div class="under">${shown([client.host, person(client)].filter(Boolean).join(', '))}</div></td>
    <td class="dim w1">${isDetached(claim) ? 'no process' : person(client)}</td>`;
}

function Holders({lock}) {
  const several = lock.holders.length > 1;
  const hidden = unlisted(lock);
  const buttons = several && state.data.may_unlock;
  // The button needs the room of the lease on a phone.
  const wide = buttons ? 'w1' : '';
  const held = count(lock.capacity - lock.available);
  const limit = limitUsage(lock);
  const title = limit ? `Holders: ${limit.used}${limit.limits}`
    : lock.capacity > 1 && !isReadWrite(lock) ? `Holders: ${held} of ${count(lock.capacity)} permits`
    : several ? 'Holders: ' + held : 'Holder';
  const left = claim => claim.revoked && !isDetached(claim) ? html`<span class="bad">stopping${claim.lease_left_seconds != null && ', ' + leaseLeft(claim)}</span>` : html`<${Lease} claim=${claim} bar />`;
  const button = claim => canStop(claim) && html`<button class="copy bad" onclick=${() => askToStop(claim)}
    aria-label=${'Force release of ' + plain(claim.client)}>Release…</button>`;
  return html`<section><h2>${title}</h2>
    <${Table} columns=${[[''], ['w1', 176], ['', 104], [wide, 128], ['w1', 168], ...buttons ? [['', 96]] : []]}
        head=${[['', 'Client'], ['w1', 'Process'], ['num', 'Held for'], ['num ' + wide, 'Lease left'], ['num w1', 'Token'], ...buttons ? [['', '']] : []]}>
      <tbody>${lock.holders.map(claim => html`<tr key=${claim.token}><${Client} claim=${claim} hasLimits=${!!limit?.limits} />
        <td class="num">${whole(lasting(claim.seconds))}</td><td class=${'num ' + wide}>${left(claim)}</td>
        <td class="num dim w1">${claim.token}</td>${buttons && html`<td class="num">${button(claim)}</td>`}</tr>`)}</tbody><//>
    ${hidden > 0 && html`<p class="pager">${limit ? 'Newer holders are not listed' : `Newer holders have ${many(hidden, 'more permit')}`}.</p>`}</section>`;
}

function Queue({lock}) {
  const longest = lasting(lock.waiters[0].seconds);
  const hidden = lock.waiting - lock.waiters.length;
  const hasLimits = !!limitUsage(lock)?.limits;
  return html`<section><h2>Queue: ${count(lock.waiting)} waiting</h2>
    <${Table} columns=${[['', 48], [''], ['w1', 176], ['', 104], ['w1', 224]]}
        head=${[['', ''], ['', 'Client'], ['w1', 'Process'], ['num', 'Waits for'], ['w1', '']]}>
      <tbody>${lock.waiters.map((claim, i) => html`<tr key=${claim.session + i}><td class="dim">${i + 1}</td>
        <${Client} claim=${claim} hasLimits=${hasLimits} />
        <td class="num">${whole(lasting(claim.seconds))}</td>
        <td class="w1 gauge"><span class="amount part" style=${{width: lasting(claim.seconds) / longest * 100 + '%'}} /></td></tr>`)}</tbody><//>
    ${hidden > 0 && html`<p class="pager">${count(hidden)} more wait behind these.</p>`}</section>`;
}

function Past({name, events, holders}) {
  // The time of a grant is known only to a second, but that of a lock cannot precede the end of the one before.
  const earliest = state.data.lock?.capacity === 1 ? events.find(event => event.held_seconds != null)?.time_millis ?? 0 : 0;
  const granted = holders.filter(claim => !claim.parked)
    .map(claim => ({number: claim.token, time_millis: Math.max(earliest, began(claim)), title: 'Granted', client: claim.client}));
  const all = [...granted.slice(-SHOWN_GRANTS).reverse(), ...events].sort((a, b) => b.time_millis - a.time_millis);
  return html`<section><h2>History</h2>
    <ul class="log">${all.map(event => html`<li key=${event.number}>
      <span class="dim" title=${new Date(event.time_millis).toISOString()}>${stamp(event.time_millis, now())}</span>
      <div><div class=${event.problem && 'bad'}>${event.title}</div>
        <div class="dim">${event.client && html`<${Who} client=${event.client} />`}${details(event) && html`, ${shown(details(event))}`}</div></div></li>`)}</ul>
    ${events.length ? html`<a class="more" href=${'#/events?' + new URLSearchParams({lock: name})}>All events of this lock</a>`
      : html`<p class="note">${state.data.may_read_history ? 'No earlier events. Grants of less than a second are not recorded.'
        : lacksRole('see earlier events', 'read for this lock')}</p>`}</section>`;
}

export const lock = {
  path: ({argument}) => 'lock?' + new URLSearchParams({name: argument}),
  extra: ({argument}) => 'job-states?' + new URLSearchParams({name: argument}),
  command: () => command(`claviger ${state.data.in_use || !state.data.may_read_history ? 'why' : 'history'}${url()}`, state.route.argument),
  title: () => state.route.argument,
  content() {
    const {lock, events} = state.data;
    const name = state.route.argument;
    const stop = lock?.holders.length === 1 && canStop(lock.holders[0]);
    return html`<a class="crumb" href="#/locks">← Locks</a>
      <div class="top"><h1 class="name">${shown(name)}</h1>
        ${stop && html`<button class="btn danger end" onclick=${() => askToStop(lock.holders[0])}>Force release…</button>`}</div>
      <p class="why">${lock ? shown(why(state.data)) : 'This lock is free. No client holds it or waits for it.'}</p>
      ${state.extra.answer?.jobs.length > 0 && html`<p class="sub"><a href=${'#/job/' + encodeURIComponent(name)}>The runs of this job</a></p>`}
      ${lock?.holders.length > 0 && !state.data.may_unlock
        && html`<p class="sub">${lacksRole('force a release', 'admin for this lock')}</p>`}
      ${lock ? html`<div class="split"><div>${lock.holders.length > 0 && html`<${Holders} lock=${lock} />`}
          ${lock.waiting > 0 && html`<${Queue} lock=${lock} />`}</div><aside><${Past} name=${name} events=${events} holders=${lock.holders} /></aside></div>`
        : html`<div class="narrow"><${Past} name=${name} events=${events} holders=${[]} /></div>`}`;
  },
};

// ---------- Forced release: asks first, and says what will happen

function askToStop(claim) {
  state.dialog = {claim, lock: state.data.lock, name: state.route.argument, atOnce: claim.revoked || claim.kept, opener: document.activeElement, problem: ''};
  update();
}

function close() {
  const {opener} = state.dialog ?? {};
  state.dialog = null;
  update();
  opener?.focus();
}

function consequences({claim, lock, atOnce}) {
  const {client} = claim;
  const [next] = lock.waiters;
  const free = next ? `${plain(next.client)} gets the lock` : 'The lock is free';
  if (claim.kept) return ['Its work has ended, and only its minimum time is left.', `${free} at once.`];
  if (claim.revoked && !isDetached(claim)) {
    return [`${client.program} has not confirmed that it has stopped. If it still works, it does so beside the next holder.`, `${free} at once.`];
  }
  if (isDetached(claim)) {
    return ['No process is notified or stopped. If the pipeline still runs, its next claviger renew fails.',
      atOnce ? `${free} at once, even if a step still works.` : `${free} after claviger release, at the latest in ${leaseLeft(claim)}.`];
  }
  const told = isLdlmClient(client)
    ? `${client.program} cannot be told that it has lost the lock. It has it until it releases it.`
    : isRunCommand(client)
    ? `${client.program} gets the signal TERM now, and KILL if it does not end in time. Its work may stay half done.`
    : `${client.program} is told at once that it has lost the lock. Its work may stay half done.`;
  const latest = claim.lease_left_seconds == null ? ', or when its session has ended.'
    : `, at the latest in ${leaseLeft(claim)}.`;
  return [told, `${free} when ${client.program} has stopped${latest}`];
}

async function stop({name, claim, atOnce}) {
  const {dialog} = state;
  Object.assign(dialog, {busy: true, problem: ''});
  update();
  try {
    const {holders} = await ask('unlock?' + new URLSearchParams({name, token: claim.token, ...atOnce && {now: true}}), {method: 'POST'});
    load();
    if (holders) return close();
    dialog.problem = `${claim.client.program} does not hold the lock any more. Nothing has changed.`;
  } catch (failure) {
    dialog.problem = failure.status ? `The server refused: ${failure.message}.`
      : 'The server did not respond. The lock may have been revoked: check its state before you try again.';
    dialog.busy = false;
  }
  update();
}

export function Release() {
  const box = useRef();
  useEffect(() => box.current.showModal(), []);
  const {name, problem, busy, atOnce} = state.dialog;
  const current = state.data.lock?.holders.find(holder => holder.token === state.dialog.claim.token);
  const claim = current ?? state.dialog.claim;
  const {client} = claim;
  const detached = isDetached(claim);
  const choose = event => {
    state.dialog.atOnce = event.target.checked;
    update();
  };
  const process = client.user ? `User ${client.user}, pid ${client.pid}, has held ` : 'It has held ';
  return html`<dialog ref=${box} aria-labelledby="ask" oncancel=${event => { event.preventDefault(); close(); }}>
    <h1 id="ask">${detached ? 'Revoke the lock of' : atOnce ? 'Free the lock of' : 'Stop'} ${shown(plain(client))}?</h1>
    ${current ? html`<p>${shown(process)}<span class="name">${shown(name)}</span> for ${whole(lasting(claim.seconds))}.</p>`
      : html`<p>It has just stopped holding <span class="name">${shown(name)}</span>.</p>`}
    <ol>${consequences({...state.dialog, claim}).map(text => html`<li>${shown(text)}</li>`)}</ol>
    ${detached && !claim.revoked && html`<label><input type="checkbox" checked=${atOnce} onchange=${choose} />
      The pipeline has ended: free the lock at once</label>`}
    <${Command} text=${command(`claviger unlock${url()}${atOnce ? ' --now' : ''} --token ${claim.token}`, name)} />
    ${problem && html`<p class="bad" role="alert">${shown(problem)}</p>`}
    <div class="end"><button class="btn" autofocus onclick=${close}>Cancel</button>
      <button class="btn fill danger" disabled=${busy} onclick=${() => stop(state.dialog)}>
        ${atOnce ? 'Free it at once' : detached ? 'Revoke' : shown('Stop ' + client.program)}</button></div></dialog>`;
}
