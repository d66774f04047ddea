// The frame of the dashboard: its navigation, and the loop that reads /tierz once a second.
//
// A view is a function of its root element and the parameters in the address. It builds its content
// and returns a function that updates it from a Tier, and which may ask for further endpoints.

import {account, accounts} from './accounts.js';
import {destroy_charts} from './charts.js';
import {connection} from './connection.js';
import {connections} from './connections.js';
import {nats_console} from './console.js';
import {h, patch, svg} from './dom.js';
import {events} from './events.js';
import {severity_tones} from './findings.js';
import {span} from './format.js';
import {internal} from './internal.js';
import {address, current_location, remember} from './location.js';
import {node_name} from './names.js';
import {node} from './node.js';
import {nodes} from './nodes.js';
import {overview} from './overview.js';
import {Refusal, is_login_refused} from './requests.js';
import {services} from './services.js';
import {has_websocket} from './session.js';
import {consumer, stream} from './stream.js';
import {streams} from './streams.js';
import {subject} from './subject.js';
import {subjects} from './subjects.js';
import {Tier} from './tier.js';
import {trace} from './trace.js';

// A view has an `icon` in the navigation, or lies `under` one that has. Its heading is its `title`,
// followed by the `name` that it derives from its parameters.
const views = new Map([
  ['overview', {title: 'Overview', open: overview, icon: 'M3 12h4l3-8 4 16 3-8h4'}],
  ['nodes', {title: 'Nodes', open: nodes,
    icon: 'M9 3h6v5H9zM2 16h6v5H2zM16 16h6v5h-6zM10 8l-5 8M14 8l5 8M8 18.500h8'}],
  ['node', {title: 'Node', open: node, under: 'nodes', name: ({id}) => tier.find(id)?.label}],
  ['connections', {title: 'Connections', open: connections,
    icon: 'M4 8h15l-4-4M20 16H5l4 4'}],
  ['connection', {title: 'Connection', open: connection, under: 'connections'}],
  ['subjects', {title: 'Subjects', open: subjects, icon: 'M10 3L8 21M16 3l-2 18M4 9h17M3 15h17'}],
  ['subject', {title: 'Subject', open: subject, under: 'subjects'}],
  ['streams', {title: 'Streams', open: streams,
    icon: 'M4 6c0-4 16-4 16 0s-16 4-16 0v12c0 4 16 4 16 0V6M4 12c0 4 16 4 16 0'}],
  ['stream', {title: 'Stream', open: stream, under: 'streams'}],
  ['consumer', {title: 'Consumer', open: consumer, under: 'streams'}],
  ['accounts', {title: 'Accounts', open: accounts,
    icon: 'M12 3a4 4 0 100 8 4 4 0 000-8zM4 21c0-4 3-6 8-6s8 2 8 6'}],
  ['account', {title: 'Account', open: account, under: 'accounts'}],
  ['services', {title: 'Services', open: services,
    icon: 'M12 2l9 5v10l-9 5-9-5V7zM3 7l9 5 9-5M12 12v10'}],
  ['events', {title: 'Events', open: events, icon: 'M12 3a9 9 0 100 18 9 9 0 000-18zM12 7v5l3 3'}],
  ['trace', {title: 'Trace', open: trace, icon: 'M2 12h8M10 5v14M10 5h11l-3-3M10 19h11l-3 3'}],
  ...has_websocket
    ? [['console', {title: 'Console', open: nats_console, icon: 'M4 6l6 6-6 6M13 18h7'}]] : [],
]);

const element = id => document.getElementById(id);

// Figures that are older than this no longer pass for current ones.
const fresh_ms = 5000;
// Typing into a filter asks the servers only after this pause.
const typing_pause_ms = 200;
// What a refusal of this server means, by its status: a few words, and a sentence.
const refusals = new Map([
  [401, ['login refused', 'This server no longer accepts your login. Reload to log in again.']],
  [403, ['not admitted', 'The monitoring of this server does not admit your address.']],
  [429, ['login blocked', 'This server blocks your address after too many failed logins.']],
]);

let tier = null;
let failure = null;  // of the latest attempt to read the tier
let current = null;  // the open view: its `update`, `heading`, `error`, `is_busy` and `is_due`
let is_paused = false;
let typing_timer = 0;

// Returns a few words for the badge, its tone, and perhaps a sentence for the top of the view.
function state_of_page() {
  const age = tier && span(Date.now() - tier.time);
  const of_figures = tier ? `The figures are ${age} old.` : 'Nothing is known yet.';
  if (is_paused) return [tier ? `paused, ${age} old` : 'paused', ''];
  if (failure) {
    const [words, cause] = refusals.get(failure.status) ?? (failure.status
      ? ['error', `This server reports an error: ${failure.message}.`]
      : ['no answer', `This server does not answer (${failure.message}).`]);
    return [words, 'bad', `${cause} ${of_figures}`];
  }
  if (!tier) return ['connecting', ''];
  if (Date.now() - tier.time > fresh_ms && !document.hidden) return [`${age} old`, ''];
  const {summary, status, complete, unchecked = []} = tier.report;
  const is_partial = status === 'ok' && (!complete || unchecked.length > 0);
  return [summary, is_partial ? '' : severity_tones[status]];
}

function show_state() {
  const [text, tone, sentence] = state_of_page();
  patch(element('state'), text);
  element('state').className = `badge ${tone}`;
  const name = node_name(document.body.dataset.name);
  patch(element('server'), name);
  document.title = `${tone === 'bad' ? `(${text}) ` : ''}${name} – Wirebird`;
  const warning = sentence ?? (current.error && `This view is not up to date: ${current.error}`);
  patch(current.notice, warning && h('li', {class: 'bad'}, warning));
  element('view').classList.toggle('stale', Boolean(failure));
  if (warning)
    for (const each of element('view').querySelectorAll('.loading')) patch(each, 'Unknown.');
}

// A view that waits for a slow node skips updates, and delays nothing else.
async function update_view() {
  const view = current;
  // The address changes before its event comes, and a view must not read another one's parameters.
  if (!tier || view.is_busy || view.path !== current_location().path) return;
  Object.assign(view, {is_busy: true, is_due: false});
  patch(element('title'), view.heading());
  try {
    await view.update(tier);
    view.error = '';
  } catch (error) {
    view.error = error.message;
  }
  view.is_busy = false;
  if (view !== current) return;
  show_state();
  if (view.is_due) update_view();
}

// Links carry the parameters that all views share, so they change with the address.
function draw_navigation() {
  const {under} = current;
  patch(element('views'), [...views].filter(([, one]) => one.icon).map(([each, one]) =>
    h('a', {href: address(each), 'aria-current': each === under && 'page'},
      svg('svg', {viewBox: '0 0 24 24', 'aria-hidden': 'true'}, svg('path', {d: one.icon})),
      one.title)));
  element('home').href = address('overview');
  element('state').href = address('overview');
  element('internal').setAttribute('aria-pressed', internal.is_shown);
}

function open_view() {
  const {path, query} = current_location();
  const name = views.has(path) ? path : 'overview';
  const {title, open, under = name, name: name_of} = views.get(name);
  patch(element('title'), title);
  destroy_charts();
  const notice = h('ul', {id: 'failure', class: 'findings'});
  element('view').replaceChildren(notice);
  const heading = () => [title, name_of?.(Object.fromEntries(current_location().query))]
    .filter(Boolean).join(' ');
  current = {path, notice, heading, under,
    update: open(element('view'), Object.fromEntries(query))};
  draw_navigation();
  show_state();
  scrollTo(0, 0);
  update_view();
}

function on_view_state() {
  draw_navigation();
  clearTimeout(typing_timer);
  typing_timer = setTimeout(() => {
    current.is_due = true;
    update_view();
  }, typing_pause_ms);
}

// While this server does not answer, an open view keeps its last figures.
async function refresh() {
  try {
    const read = await Tier.read();
    if (is_paused) return;
    [tier, failure] = [read, null];
  } catch (error) {
    const is_refused = error.name === 'TimeoutError' && await is_login_refused();
    failure = is_refused ? new Refusal(401, '') : error;
  }
  show_state();
  if (!failure) update_view();
}

// A hidden tab asks rarely, so that a forgotten one costs the tier next to nothing.
async function follow(turn) {
  const began = performance.now();
  if (!is_paused && (!document.hidden || turn % 10 === 0)) await refresh();
  // Each further request would open the browser's prompt for a login.
  if (failure?.status === 401) return;
  setTimeout(follow, Math.max(200, 1000 - (performance.now() - began)), turn + 1);
}

element('pause').onclick = () => {
  is_paused = !is_paused;
  element('pause').textContent = is_paused ? 'Resume' : 'Pause';
  element('pause').setAttribute('aria-pressed', is_paused);
  show_state();
};
element('internal').onclick = () => {
  remember({internal: internal.is_shown ? '' : '1'});
  open_view();
};
addEventListener('hashchange', open_view);
addEventListener('viewstate', on_view_state);
open_view();
follow(0);
setInterval(show_state, 1000);
