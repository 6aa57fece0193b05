// The server itself and, if it belongs to a cluster, the other nodes: can one of them fail now?
import {DiskChart} from './charts.js';
import {Table, unlessReadsAll, url} from './parts.js';
import {html} from './preact.js';
import {lasting, now, state} from './state.js';
import {count, many, outageParts, shown, size, span, stamp, whole} from './text.js';

const CLIENTS = {text: 'Claviger, tcpnetlock', grpc: 'LDLM', http: 'Console, metrics, LDLM over REST'};
const SURVIVAL = {
  durable: 'All locks and records are on disk. They survive a restart.',
  volatile: 'All locks and records are in memory. They do not survive a restart.',
};

const capital = text => text[0].toUpperCase() + text.slice(1);

/** What a cluster can still lose. It works as long as the majority of its nodes is healthy. */
function spare(more) {
  if (more < 0) return html`<span class="bad">The healthy nodes are no majority. Stop no node.</span>`;
  return more < 1 ? html`<span class="bad">If another node fails, no lock can be taken until one is back.</span>`
    : `${more === 1 ? 'Any one' : `Any ${more}`} of them can fail, and Claviger’s clients keep their locks.`;
}

function title({nodes}) {
  if (!nodes.length) return state.full ? 'The server is full' : 'The server is up';
  const silent = nodes.filter(node => !node.answers);
  const full = nodes.filter(node => node.disk_full);
  const differing = nodes.filter(node => node.differs);
  if (differing.length) return differing.length === 1 ? `The state of node ${differing[0].name} differs` : `The states of ${differing.length} nodes differ`;
  if (!silent.length && full.length) return full.length === 1 ? `The disk of node ${full[0].name} is full` : `${full.length} disks are full`;
  const sick = nodes.filter(node => !node.healthy);
  if (sick.length > silent.length) return sick.length === 1 ? `Node ${sick[0].name} is not healthy` : `${sick.length} nodes are not healthy`;
  return !silent.length ? `All ${nodes.length} nodes are up`
    : silent.length === 1 ? `Node ${silent[0].name} does not answer` : `${silent.length} nodes do not answer`;
}

function Nodes({nodes}) {
  const role = node => node.healthy ? (node.leads ? 'Leader' : 'Follower')
    : node.answers ? html`<span class="bad reason">${capital(node.state)}</span>`
    : html`<span class="bad">No response for ${whole(lasting(node.silent_seconds))}</span>`;
  const lag = node => node.leads ? '–' : many(node.lag_entries, 'entry', 'entries');
  const disk = node => node.disk_full ? html`<span class="bad">Full</span>` : node.disk_seconds == null ? '–' : span(node.disk_seconds * 1000);
  const uptime = node => node.uptime_seconds == null ? '–' : whole(lasting(node.uptime_seconds));
  return html`<section><h2>Nodes</h2>
    <${Table} columns=${[['', '10%'], [''], ['w1', '18%'], ['w1', '10%'], ['w1', '11%'], ['', '14%'], ['', '12%'], ['w1', '11%']]}
        head=${[['', 'Node'], ['', 'Role'], ['w1', 'Address'], ['w1', 'Version'], ['w1 num', 'Log entry'], ['num', 'Lag'], ['num', 'Disk time'], ['w1 num', 'Uptime']]}>
      <tbody>${nodes.map(node => html`<tr key=${node.name}><td>${node.name}</td><td>${role(node)}</td>
        <td class="w1 dim">${node.address}</td><td class="w1 dim" title=${node.commit}>${node.version ?? '–'}</td>
        <td class="w1 num">${count(node.entry)}</td><td class="num">${lag(node)}</td>
        <td class="num">${disk(node)}</td><td class="w1 num">${uptime(node)}</td></tr>`)}</tbody><//></section>`;
}

/** Takes the place of every view while this node has no leader. */
export function Outage({outage: {message, nodes}}) {
  const {title, explanation} = outageParts(message);
  return html`<div role="alert"><h1 class="lead bad">${capital(title)}</h1><p class="sub">${capital(explanation)}.</p>
    ${nodes.length > 0 && html`<section><h2>Nodes</h2>
    <${Table} columns=${[['', '20%'], [''], ['w1', '30%']]} head=${[['', 'Node'], ['', 'State'], ['w1', 'Address']]}>
      <tbody>${nodes.map(node => html`<tr key=${node.name}><td>${node.name}</td><td title=${node.state}>${capital(node.state)}</td>
        <td class="w1 dim">${node.address}</td></tr>`)}</tbody><//></section>`}</div>`;
}

const Ports = ({ports}) => html`<section><h2>Ports</h2>
  <${Table} columns=${[[''], ['w1', '40%'], ['', 112]]} head=${[['', 'Address'], ['w1', 'Clients'], ['num', 'Connections']]}>
    <tbody>${ports.map(port => html`<tr key=${port.address}><td>${port.address}</td><td class="w1 dim">${CLIENTS[port.protocol]}</td>
      <td class="num">${count(port.connections)}</td></tr>`)}</tbody><//></section>`;

const Starts = ({events, cluster}) => html`<section><h2>${cluster ? 'Elections and starts' : 'Starts'}</h2>
  <${Table} columns=${[['', 112], ['', 96], ...cluster ? [['', 96]] : [], ['']]}
      head=${[['', 'Time (UTC)'], ['', 'Event'], ...cluster ? [['', 'Node']] : [], ['', 'Details']]}>
    <tbody>${events.map(event => html`<tr key=${event.number}>
      <td class="dim" title=${new Date(event.time_millis).toISOString()}>${stamp(event.time_millis, now())}</td><td>${event.title}</td>
      ${cluster && html`<td>${shown(event.client?.program ?? '')}</td>`}<td class="dim" title=${event.detail}>${shown(event.detail ?? '')}</td></tr>`)}</tbody><//></section>`;

export const server = {
  tab: () => state.outage || state.server?.nodes.length ? 'Cluster' : 'Server',
  denial: () => state.me.remedy ? '' : unlessReadsAll('the server')(),
  path: () => 'server?rates_after=' + (state.rates.at(-1)?.time_millis ?? 0),
  command: () => `claviger ${state.data.nodes.length ? 'cluster status' : 'status'}${url()}`,
  content() {
    const {data} = state;
    const cluster = data.nodes.length > 0;
    const facts = [['Version', data.version], [cluster ? 'Leads for' : 'Up for', whole(lasting(0) + data.uptime_seconds * 1000)],
      ['Memory', `${size(data.heap_used_bytes)} of ${size(data.heap_max_bytes)}`]];
    return html`<div class="split"><div><h1 class="lead">${title(data)}</h1>
        <p class="sub">${cluster ? spare(data.spare_nodes) : SURVIVAL[data.durability]}</p>
        ${cluster && html`<${Nodes} nodes=${data.nodes} />`}<${Ports} ports=${data.ports} />
        <${Starts} events=${data.events} cluster=${cluster} /></div>
      <aside>${data.durability !== 'volatile' && html`<${DiskChart} />`}
        <dl class="facts">${facts.map(([name, value]) => html`<dt>${name}</dt><dd>${value}</dd>`)}</dl></aside></div>`;
  },
};
