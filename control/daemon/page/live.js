// The frame of the dashboard: its navigation, and the loop that reads /tierz once a second.
//
// A view is a function of its root element and the parameters in the address. It builds its content
// and returns a function that updates it from a Tier, and which may ask for further endpoints.

import {account, accounts} from './accounts.js';
import {destroy_charts} from './charts.js';
import {connection, connections} from './connections.js';
import {nats_console} from './console.js';
import {address, h, patch, svg} from './dom.js';
import {events} from './events.js';
import {health} from './findings.js';
import {internal} from './internal.js';
import {node_name} from './names.js';
import {node} from './node.js';
import {nodes} from './nodes.js';
import {overview} from './overview.js';
import {services} from './services.js';
import {has_websocket} from './session.js';
import {tier_storage} from './storage.js';
import {consumer, stream} from './stream.js';
import {streams} from './streams.js';
import {subject, subjects} from './subjects.js';
import {Tier} from './tier.js';
import {trace} from './trace.js';

// A view has an `icon` in the navigation, or lies `under` one that has. Its heading is its `title`,
// followed by the `name` that it derives from its parameters.
const views = new Map([
  ['overview', {title: 'Overview', open: overview, icon: 'M3 12h4l3-8 4 16 3-8h4'}],
  ['nodes', {title: 'Nodes', open: nodes,
    icon: 'M9 3h6v5H9zM2 16h6v5H2zM16 16h6v5h-6zM10 8l-5 8M14 8l5 8M8 18.500h8'}],
  ['node', {title: 'Node', open: node, under: 'nodes', name: ({id}) => tier.by_id.get(id)?.label}],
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

let tier = null;
let current = null;  // the open view: its `update`, `heading`, place for errors, and `is_busy`
let is_paused = false;

// A view that waits for a slow node skips updates, and delays nothing else.
async function update_view() {
  const view = current;
  if (!tier || view.is_busy) return;
  view.is_busy = true;
  patch(element('title'), view.heading());
  try {
    await view.update(tier);
    patch(view.failure);
  } catch (error) {
    patch(view.failure, h('li', {class: 'bad'}, `This view is not up to date: ${error.message}`));
  }
  view.is_busy = false;
}

function open_view() {
  const [, path, query] = location.hash.match(/^#?\/?([^?]*)\??(.*)$/s);
  const name = views.has(path) ? path : 'overview';
  const {title, open, under = name, name: name_of} = views.get(name);
  patch(element('views'), [...views].filter(([, one]) => one.icon).map(([each, one]) =>
    h('a', {href: address(each), 'aria-current': each === under && 'page'},
      svg('svg', {viewBox: '0 0 24 24', 'aria-hidden': 'true'}, svg('path', {d: one.icon})),
      one.title)));
  patch(element('title'), title);
  destroy_charts();
  const failure = h('ul', {id: 'failure', class: 'findings'});
  element('view').replaceChildren(failure);
  const parameters = Object.fromEntries(new URLSearchParams(query));
  const heading = () => [title, name_of?.(parameters)].filter(Boolean).join(' ');
  current = {failure, heading, update: open(element('view'), parameters)};
  scrollTo(0, 0);
  update_view();
}

function show_state(text, tone) {
  element('state').textContent = text;
  element('state').className = `badge ${tone}`;
  const name = node_name(document.body.dataset.name);
  patch(element('server'), name);
  document.title = `${tone === 'bad' ? `(${text}) ` : ''}${name} – Wirebird`;
}

async function refresh() {
  try {
    tier = await Tier.read();
  } catch (error) {
    show_state('no answer', 'bad');
    patch(current.failure, h('li', {class: 'bad'},
      `This server does not answer (${error.message}). What you see is its last state.`));
    return;
  }
  await tier_storage.update(tier);
  show_state(...health(tier));
  update_view();
}

// A hidden tab asks rarely, so that a forgotten one costs the tier next to nothing.
async function follow(turn) {
  const began = performance.now();
  if (!is_paused && (!document.hidden || turn % 10 === 0)) await refresh();
  setTimeout(follow, Math.max(200, 1000 - (performance.now() - began)), turn + 1);
}

element('pause').onclick = () => {
  is_paused = !is_paused;
  element('pause').textContent = is_paused ? 'Resume' : 'Pause';
  element('pause').setAttribute('aria-pressed', is_paused);
};
element('internal').onclick = () => {
  internal.is_shown = !internal.is_shown;
  element('internal').setAttribute('aria-pressed', internal.is_shown);
  open_view();
};
addEventListener('hashchange', open_view);
open_view();
follow(0);
