// What the page shows now: the view from the address, and the newest answer of the server for it.

export const PAGE = 50;          // rows on a page, as the server sends them
const SECONDS = 300;             // the length of the charts
const PATIENCE = 10_000;
const LONGEST_PAUSE = 8_000;     // between two requests: the page counts on, so old data would look current
const SLOW = 3_000;              // after this wait for an answer, the page says that its data is old
const POINTER_REST = 5_000;      // after this time, a resting pointer does not hold the rows any more

export const state = {
  route: null,                   // the name of the view, its argument and its parameters
  data: null,                    // the newest answer for this view, and only for it
  extra: {},                     // the view's second request: its answer or its failure, and when it is repeated
  stale: false,                  // whether the data is for another search
  problem: '',                   // why the server refused the request
  lost: null,                    // since when there is no answer, and when the next try is
  outage: null,                  // why this node of a cluster has no leader, and the states of the nodes
  signIn: '',                    // the message above the password; empty if none is needed
  signInFailed: false,           // whether that message is about a refused password
  me: null,                      // the caller with its roles; it has a name only if the server has an access file
  denied: '',                    // why the caller may not see this view
  rates: [],                     // the seconds of the charts
  server: null,
  full: '',                      // what the server says about its full disk or memory; empty if it has room
  warnings: [],                  // the limits of records that are nearly reached, the fullest first
  hasMoved: false,               // whether the previous address is one of this page
  paused: false,
  unseen: 0,                     // rows that came while the list stood still
  dialog: null,                  // the grant that is about to be released
  picked: null,                  // the second of the charts under the pointer
};

let views = {};
let render = () => {};
let clockAhead = 0;              // the server's clock minus that of the browser
let answered = 0;                // when the data came, by the browser's clock
let wasHidden = false;           // whether the page has been hidden since
let waiting = null;              // since when an answer is awaited
let timer = 0;
let moved = 0;                   // when the pointer or a key was last used

export const update = () => render();

/** The server's clock. While no answers come, it shows the time of the data. */
export const now = () => (state.data && (state.lost || wasHidden) ? answered : state.lost?.since ?? Date.now()) + clockAhead;
/** Whether the data has waited for its next answer so long that it may mislead. */
export const isOld = () => !!state.data && waiting !== null && performance.now() - waiting > SLOW;
/** The moment at which something was this many seconds old. */
export const ago = seconds => state.data.time_millis - seconds * 1000;
/** When a grant began. The server counts whole seconds, so the earliest moment that it told is the best. */
export function began(claim) {
  if (begins.size > 20 * PAGE) begins.clear();
  begins.set(claim.token, Math.min(begins.get(claim.token) ?? Infinity, ago(claim.seconds)));
  return begins.get(claim.token);
}
const begins = new Map();

/** How long something has lasted that was this many seconds old when the server answered, in milliseconds. */
export const lasting = seconds => now() - ago(seconds);

// ---------- The address of a view: #/locks?q=db&page=2

function read() {
  const [path, parameters] = location.hash.slice(2).split('?');
  const [name, ...rest] = path.split('/');
  let argument = '';
  try {
    argument = decodeURIComponent(rest.join('/'));
  } catch {
    // A broken link: there is no such lock.
  }
  return {view: Object.hasOwn(views, name) ? name : 'overview', argument, p: new URLSearchParams(parameters)};
}

/** The address of this view with some parameters changed. The pages begin again, unless one of them is named. */
export function to(change) {
  const p = new URLSearchParams(state.route.p);
  for (const page of ['page', 'after', 'before', 'before_key']) p.delete(page);
  for (const [key, value] of Object.entries(change)) value ? p.set(key, value) : p.delete(key);
  const {view, argument} = state.route;
  const path = view === 'overview' ? '' : view + (argument && '/' + encodeURIComponent(argument));
  return `#/${path}${p.size ? '?' + p : ''}`;
}

export const toLock = name => '#/lock/' + encodeURIComponent(name);

/** Searches in this view. Typing makes no history, so that Back leads to the previous view. */
export function search(text) {
  history.replaceState(null, '', to({q: text}));
  state.route = read();
  state.stale = true;
  // Quick typing needs no answer for each letter.
  clearTimeout(timer);
  timer = setTimeout(load, 100);
}

// ---------- The password, which the tabs of this browser share until the last one closes

// A proxy may serve the consoles of several servers under one origin.
const PASSWORD = 'password ' + location.pathname;
const SIGNED_OUT = false;
const tabs = new BroadcastChannel(PASSWORD);

// A tab that has left the page misses the broadcast. So each password is valid only until the next sign-out in any tab.
const LAST_SIGN_OUT = 'sign-out ' + location.pathname;
const lastSignOut = () => String(localStorage.getItem(LAST_SIGN_OUT));

function known() {
  if (sessionStorage.getItem(LAST_SIGN_OUT) !== lastSignOut()) sessionStorage.removeItem(PASSWORD);
  return sessionStorage.getItem(PASSWORD);
}

// The browser may restore a page with its data.
addEventListener('pageshow', ({persisted}) => persisted && sessionStorage.getItem(PASSWORD) !== known() && forget());

tabs.onmessage = ({data: told}) => {
  if (told === null) {
    if (known() !== null && !state.signIn) tabs.postMessage(known());
  } else if (told === SIGNED_OUT) {
    forget();
  } else if (state.signIn) {
    signIn(told);
  }
};

export function signIn(password) {
  sessionStorage.setItem(PASSWORD, password);
  sessionStorage.setItem(LAST_SIGN_OUT, lastSignOut());
  load();
}

/** Whether the caller can sign out. A client certificate belongs to the browser. */
export const hasPassword = () => known() !== null;

export function signOut() {
  localStorage.setItem(LAST_SIGN_OUT, Date.now());
  tabs.postMessage(SIGNED_OUT);
  forget();
}

function forget() {
  sessionStorage.removeItem(PASSWORD);
  Object.assign(state, {me: null, server: null, rates: []});
  open();
  update();
}

function refused({status, identities}) {
  const first = known() === null;
  const [use, changed, wrong] = identities
    ? ['Use the password of your identity.', 'The access file no longer accepts this password.',
      'Wrong password. Use the one that claviger access add printed for your identity.']
    : ['Use the password of the server.', 'The password of the server has changed.',
      'Wrong password. The server reads it from the first line of its --password-file.'];
  state.signInFailed = !first;
  state.signIn = first ? use : status === 429 ? 'Too many attempts. Try again in a minute.' : state.data || state.denied ? changed : wrong;
  sessionStorage.removeItem(PASSWORD);
  Object.assign(state, {me: null, server: null, data: null, dialog: null, denied: '', lost: null, rates: []});
  if (first) tabs.postMessage(null);
  update();
}

// ---------- Requests. Their URLs are relative, because a proxy may serve this page under a prefix

function authorization() {
  const bytes = new TextEncoder().encode(':' + known());
  return known() === null ? {} : {Authorization: 'Basic ' + btoa(String.fromCharCode(...bytes))};
}

/** Asks the server. The error of a refused request has its status; without one, no answer came. */
export async function ask(path, options = {}) {
  const signal = AbortSignal.timeout(PATIENCE);
  // With this header, the server knows its own page behind a proxy, and lets the browser show no dialog for a password.
  const headers = {'X-Requested-With': 'claviger-console', ...authorization()};
  const response = await fetch('api/v1/' + path, {headers, signal, ...options});
  const body = await response.json().catch(() => {
    throw new Error(`no answer of the server (status ${response.status})`);
  });
  if (response.ok) return body;
  const message = body.error || body.message || `status ${response.status}`;
  throw Object.assign(new Error(message), {status: response.status, nodes: body.nodes, identities: body.identities});
}

/** Asks whether the server is full. The request of the view reports a lost connection, so a failure here changes nothing. */
const shortage = () => fetch('health/serving', {signal: AbortSignal.timeout(PATIENCE), cache: 'no-store'})
  .then(response => response.json()).then(health => health.full ? health.message : '', () => state.full);

const recordWarnings = () => ask('record-warnings').then(answer => answer.warnings, () => state.warnings);

/** Takes the caller's current roles. If they have changed, the page keeps nothing that the previous ones allowed. */
function become(me) {
  const roles = caller => JSON.stringify([caller?.name, caller?.allow]);
  if (roles(me) !== roles(state.me)) {
    Object.assign(state, {data: null, extra: {}, dialog: null, denied: '', server: null, rates: [], warnings: []});
  }
  state.me = me;
}

/** Shows why the caller may not see this view. The server logs each refusal, so the page asks again only with other roles. */
function deny(message) {
  if (state.signIn) tabs.postMessage(known());
  Object.assign(state, {denied: message, data: null, dialog: null, lost: null, outage: null, problem: '', signIn: '', full: ''});
  update();
}

/** A server with very many locks needs time for an answer. It should not spend it all on this page. */
const pauseAfter = begun => Math.min(LONGEST_PAUSE, 10 * (performance.now() - begun));

/** Repeats the second request of a view at its own pace, and after a refusal only with other roles. The main request reports a lost connection. */
async function fetchExtra(path, extra) {
  const begun = performance.now();
  if (begun < extra.next) return;
  const first = extra.next === undefined;
  extra.next = Infinity;
  let isDenied = false;
  try {
    Object.assign(extra, {answer: await ask(path), problem: ''});
  } catch (failure) {
    isDenied = failure.status === 403;
    extra.isDenied = isDenied;
    extra.problem = failure.status ? failure.message : 'no response';
  }
  if (!isDenied) extra.next = performance.now() + 2 * pauseAfter(begun);
  if (first) update();
}

/** Why the second request has failed, so that its last answer is outdated. The banner already explains a lost connection. */
export const extraProblem = () => !state.lost && state.extra.problem;

/** Asks for the caller's roles, and then for the data of a view. */
async function fetchView(asked) {
  // The access file may change at any time. Without one, the roles change only with a restart.
  const me = state.me && !state.me.name && !state.lost ? state.me : await ask('identity');
  if (asked !== state.route) return;
  become(me);
  const view = views[asked.view];
  const denial = state.denied || view.denial?.();
  if (denial) return deny(denial);
  if (view.extra) fetchExtra(view.extra(asked), state.extra);
  const [answer, server, full, warnings] = await Promise.all([
    ask(view.path(asked)),
    me.reads_all || me.remedy ? state.server ?? ask('server?rates_after=' + Number.MAX_SAFE_INTEGER) : null,
    shortage(),
    recordWarnings(),
  ]);
  if (asked !== state.route) return;
  Object.assign(state, {full, warnings});
  accept(answer, server);
}

/**
 * Asks for the data of the current view, and again every second. Unlike server-sent events, polling needs no connection
 * for each page, recovers from a lost connection by itself, and asks a slow server less often.
 */
export async function load() {
  clearTimeout(timer);
  const asked = state.route;
  const begun = performance.now();
  let pause = 1000;
  waiting ??= begun;
  try {
    await fetchView(asked);
    if (asked !== state.route) return;
    pause = Math.max(pause, pauseAfter(begun));
  } catch (failure) {
    if (asked !== state.route) return;
    if (failure.status === 401 || failure.status === 429) return refused(failure);
    if (failure.status === 403 && state.me?.name) deny(failure.message);
    else pause = failed(failure) ?? pause;
  }
  // Nobody looks at a hidden page, so it asks for nothing.
  if (!document.hidden) timer = setTimeout(load, pause);
}

function accept(answer, server) {
  const wasOld = isOld();
  waiting = null;
  clockAhead = answer.time_millis - Date.now();
  const first = !state.data || state.stale || state.lost || state.signIn || wasHidden || wasOld;
  [answered, wasHidden] = [Date.now(), document.hidden];
  if (state.signIn) tabs.postMessage(known());
  Object.assign(state, {server, lost: null, outage: null, problem: '', signIn: '', unseen: 0});
  if (answer.rates) state.rates = [...state.rates, ...answer.rates].slice(-SECONDS);
  state.data = isStill() ? steady(state.data, answer) : answer;
  state.stale = false;
  if (first) update();
}

/** Shows a failure, and returns when to try again. */
function failed({status, message, nodes}) {
  let pause;
  state.outage = nodes ? {message, nodes} : null;
  if (nodes) {
    Object.assign(state, {server: null, data: null, dialog: null, denied: '', lost: null, signIn: '', full: ''});
  } else if (status && status < 500) {
    state.problem = message;
  } else {
    // The server may return with other ports, or as a node of a cluster.
    state.server = null;
    state.lost ??= {since: Date.now(), wait: 500};
    pause = state.lost.wait = Math.min(LONGEST_PAUSE, 2 * state.lost.wait);
    state.lost.next = Date.now() + pause;
  }
  update();
  return pause;
}

// ---------- Rows do not move under the pointer, or a click could hit another lock

const isStill = () => state.data && !state.stale && (state.paused
  || Date.now() - moved < POINTER_REST && !!document.querySelector('tbody:hover, tbody:focus-within'));

/** The new facts in the old rows. New rows wait until the pointer has left, and those that have gone are marked. */
function steady(old, fresh) {
  const {list, key} = views[state.route.view];
  if (!list) return fresh;
  const byKey = new Map(fresh[list].map(row => [row[key], row]));
  const kept = old[list].map(row => byKey.get(row[key]) ?? {...row, gone: true});
  const shown = new Set(kept.map(row => row[key]));
  state.unseen = fresh[list].filter(row => !shown.has(row[key])).length;
  return {...fresh, [list]: kept};
}

// ---------- Start

function open() {
  waiting = null;
  Object.assign(state, {route: read(), data: null, extra: {}, stale: false, problem: '', denied: '', paused: false, unseen: 0, dialog: null, picked: null});
  load();
}

/** Shows the view of the address, and follows it. */
export function start(all, draw) {
  [views, render] = [all, draw];
  for (const use of ['pointermove', 'pointerdown', 'keydown']) {
    addEventListener(use, () => { moved = Date.now(); }, {passive: true});
  }
  addEventListener('hashchange', () => {
    state.hasMoved = true;
    scrollTo(0, 0);
    open();
  });
  document.addEventListener('visibilitychange', () => {
    if (!document.hidden) return load();
    clearTimeout(timer);
    wasHidden = true;
  });
  open();
  update();
  // All numbers change together, once a second.
  setInterval(() => document.hidden || update(), 1000);
}
