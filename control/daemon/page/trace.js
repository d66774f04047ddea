// Traces a subject as the user of the session, and draws where a message would go. The message has
// the header Nats-Trace-Only, so no subscriber gets it.

import {card, h, link, note, patch} from './dom.js';
import {plural} from './format.js';
import {address, remember} from './location.js';
import {is_literal, node_name} from './names.js';
import {form, has_websocket, login_form, session} from './session.js';
import {tree} from './tree.js';

const wait_ms = 5000;  // a node waits for its storage engine for up to 4 s
// As nats-server numbers the kinds of connections.
const link_kinds = {1: 'route', 2: 'gateway', 4: 'leaf node'};

const no_subscriber = {kind: 'no subscriber', name: 'None that this account can see', tone: 'warn'};

const hop_of = event => event.request.header?.['Nats-Trace-Hop']?.[0] || '';
const exits = event => event.events.filter(one => one.type === 'eg');

function step_of_exit(exit, events) {
  const failure = exit.error && {tone: 'bad', detail: exit.error};
  const over = link_kinds[exit.kind];
  if (!over) {
    return {kind: exit.queue ? `queue group ${exit.queue}` : 'subscriber', tone: 'good',
      name: exit.name || `client ${exit.cid}`,
      detail: exit.acc ? `${exit.sub} in ${exit.acc}` : exit.sub, ...failure};
  }
  const next = !exit.error && exit.hop && events.find(event => hop_of(event) === exit.hop);
  const others = events.filter(event => event !== next);
  if (next) return step_of_server(next, others, `node, by ${over}`);
  return {kind: `node, by ${over}`, name: node_name(exit.name || ''), tone: 'warn',
    detail: 'It sent no trace event.', ...failure};
}

function step_of_server(event, events, kind) {
  const of_type = type => event.events.filter(one => one.type === type);
  const [{error, acc} = {}] = of_type('in');
  let children = [
    ...of_type('se').map(one => ({kind: 'stream export', name: one.to, detail: `in ${one.acc}`})),
    ...of_type('si').map(one => ({kind: 'service import', name: one.to, detail: `in ${one.acc}`})),
    ...of_type('js').map(one => ({kind: 'stream', name: one.stream || 'unknown',
      detail: one.error, tone: one.error ? 'bad' : 'good'})),
    ...exits(event).map(exit => step_of_exit(exit, events)),
  ];
  if (error) children = [{kind: 'refused', name: error, tone: 'bad'}];
  if (children.length === 0) children = [no_subscriber];
  for (const {to} of of_type('sm')) children = [{kind: 'mapped to', name: to, children}];
  return {kind, name: node_name(event.server.name), detail: acc && `account ${acc}`, children};
}

function is_complete(events) {
  const hops = new Set(events.map(hop_of));
  return hops.has('') &&
    events.flatMap(exits).every(one => one.error || !one.hop || hops.has(one.hop));
}

// Resolves to the events of all servers on the way.
async function run_trace(connection, subject) {
  const random = crypto.getRandomValues(new Uint32Array(3));
  const inbox = `_INBOX.${[...random].map(word => word.toString(36)).join('')}`;
  const events = [];
  let finish;
  const finished = new Promise(done => { finish = done; });
  const unsubscribe = await connection.subscribe(inbox, (_, bytes) => {
    const event = JSON.parse(new TextDecoder().decode(bytes));
    if (event.server && event.request && event.events) events.push(event);
    if (is_complete(events)) finish();
  });
  if (!unsubscribe) throw new Error('A trace needs the permission to subscribe to _INBOX.>');
  const headers = `NATS/1.0\r\nNats-Trace-Dest: ${inbox}\r\nNats-Trace-Only: true\r\n\r\n`;
  await connection.command(`HPUB ${subject} ${headers.length} ${headers.length}`, headers);
  setTimeout(finish, wait_ms);
  await finished;
  unsubscribe();
  return events;
}

// Behind a load balancer the session may reach another server. One without tracing would deliver.
function understands_tracing({server_id, version = '', headers}, tier) {
  const [major, minor] = version.split('.').map(Number);
  const node = tier.by_id.get(server_id);
  if (!headers) return false;
  if (node?.kind === 'wirebird') return Boolean(node.traffic);
  return major > 2 || (major === 2 && minor >= 11);
}

// A trace does not follow every path that the message would take, so it counts only what it sees.
function summary_of(events) {
  const hops = new Set(events.map(hop_of));
  const stored = events.flatMap(event => event.events).filter(one => one.type === 'js');
  const [links, clients] = [true, false].map(is_link =>
    events.flatMap(exits).filter(one => Boolean(link_kinds[one.kind]) === is_link));
  const streams = stored.filter(one => one.stream && !one.error).length;
  const unseen = links.filter(one => one.error || !hops.has(one.hop) || !one.hop).length +
    stored.filter(one => !one.stream).length;
  return [
    `The trace sees ${plural(clients.filter(one => !one.error).length, 'subscriber')}`,
    streams > 0 && ` and ${plural(streams, 'stream')}`, ' that would get it.',
    unseen > 0 && ` It has no report from behind ${plural(unseen, 'link')} with interest in it.`,
    ' It does not see into accounts whose import or export lacks allow_trace.',
    ' Nothing was delivered.'];
}

async function draw_trace(subject, tier) {
  const {connection} = session;
  if (!connection) throw new Error('Log in first: a trace runs with the permissions of a user.');
  if (!is_literal(subject)) throw new Error('A subject has no blanks, wildcards or empty tokens.');
  if (!tier || !understands_tracing(connection.info, tier))
    throw new Error('The server of this session may not support tracing, so nothing was sent.');
  const events = await run_trace(connection, subject);
  const first = events.find(event => hop_of(event) === '');
  if (!first) throw new Error('No event came. Is the user allowed to publish to _INBOX.>?');
  return [tree({kind: 'message', name: subject, children: [step_of_server(first, events, 'node')]}),
    note(summary_of(events))];
}

// Logins pass this listener in clear text, so it stays on loopback, and admits only this page.
const advised_listener = 'websocket { listen: "127.0.0.1:8080", no_tls: true, ' +
  `allowed_origins: [${JSON.stringify(location.origin)}] }`;

function without_websocket(subject) {
  return card('Trace a subject', null, h('div', {class: 'body'},
    h('p', {}, 'A trace logs in over WebSocket, and this server has no such listener. Add one, ' +
      'or trace from a terminal:'),
    h('pre', {}, advised_listener), h('pre', {}, 'wirebird trace SUBJECT'),
    h('p', {}, 'For a browser on another machine, forward that port, or give the listener a ' +
      'public address and a tls block in place of no_tls.'),
    h('p', {}, 'Without a login, the dashboard can still draw the subscriptions that match.'),
    form('trace_form', () => { location.hash = address('subject', {name: subject.value}); },
      subject, h('button', {class: 'primary'}, 'Look up'))));
}

export function trace(root, parameters) {
  const subject = h('input', {id: 'trace_subject', placeholder: 'Subject, such as orders.new',
    'aria-label': 'Subject', required: true, value: parameters.subject});
  if (!has_websocket) {
    root.append(without_websocket(subject));
    return () => {};
  }
  let [latest, traced_by] = [null, null];
  const result = h('div', {id: 'trace_result', 'aria-live': 'polite'},
    note('Shows where a message would go, through mappings, imports and other nodes. It is never ' +
      'delivered. The busiest subjects are under ', link('Subjects', 'subjects'), '.'));
  const submit = async () => {
    remember({subject: subject.value.trim()});
    traced_by = session.connection;
    patch(result, note('Tracing…'));
    patch(result, await draw_trace(subject.value.trim(), latest)
      .catch(error => h('p', {class: 'note bad'}, error.message)));
  };
  const fields = form('trace_form', submit, subject, h('button', {class: 'primary'}, 'Trace'));
  root.append(card('Login', null, login_form),
    card('Trace a subject', null, h('div', {class: 'body'}, fields, result)));
  return tier => {
    latest = tier;
    if (!traced_by || traced_by === session.connection) return;
    traced_by = null;
    patch(result);  // It shows what the last user may see.
  };
}
