// The nodes of the tier: their topology, their links and the state of discovery.

import {coverage, lacks_nodes} from './coverage.js';
import {badge, card, h, note, patch} from './dom.js';
import {bytes, duration, exact, percent, rate, span} from './format.js';
import {percentile} from './latency.js';
import {distinct_links, links_table} from './link_table.js';
import {engine_fault} from './storage.js';
import {Table, minor, number_column, text_column} from './table.js';
import {is_down, state_name} from './tier.js';
import {kind_names, topology} from './topology.js';
import {node_column, node_link} from './traffic_tables.js';

const state_tones = {up: 'good', leaving: 'warn', silent: 'bad', lost: 'bad', left: ''};

export const state_badge = node =>
  engine_fault(node) ? badge(engine_fault(node), 'bad')
    : badge(state_name(node), state_tones[node.state]);
export const software = node => `${kind_names[node.kind]} ${node.version || ''}`;

export function nodes_table(options) {
  return new Table('Nodes', [
    text_column('Node', node => node.label, {show: (_, node) => node_link(node)}),
    text_column('State', node => engine_fault(node) || state_name(node),
      {show: (_, node) => state_badge(node)}),
    minor(text_column('Software', software)),
    minor(text_column('Cluster', node => node.cluster)),
    number_column('Clients', node => node.connections, exact),
    number_column('Published', node => node.rates?.in_msgs, rate),
    minor(number_column('Delivered', node => node.rates?.out_msgs, rate)),
    minor(number_column('Latency p50', node => percentile(node.latency, 0.5), duration)),
    number_column('Latency p99', node => percentile(node.latency, 0.99), duration),
    minor(number_column('CPU', node => node.cpu, percent)),
    minor(number_column('Memory', node => node.mem, bytes)),
    minor(number_column('Uptime', node => node.uptime_ms, span)),
  ], {tone: node => is_down(node) && 'bad', ...options});
}

function discovery_table() {
  return new Table('Discovery', [
    node_column,
    text_column('Source', row => row.source),
    minor(number_column('Servers', row => row.servers, exact)),
    text_column('State', row => row.error || row.state, {show: (text, row) =>
      row.error ? [badge('failing', 'bad'), ' ', text] : badge(text, row.tone)}),
  ], {empty: 'No node has configured routes, DNS names, etcd or Consul.',
    key: row => `${row.node.id} ${row.source}`});
}

function sources_of(node) {
  const {discovery = [], configured_routes: routes = []} = node.status || {};
  return [
    ...discovery.map(one => ({...one, node, state: 'answering', tone: 'good'})),
    ...routes.length > 0
      ? [{node, source: `routes: ${routes.join(', ')}`, servers: routes.length, state: 'static'}]
      : [],
  ];
}

export function nodes(root) {
  const drawing = h('div', {id: 'topology'});
  const legend = h('ul', {class: 'legend'}, ['route', 'gateway', 'leaf', 'down'].map(kind =>
    h('li', {class: kind}, kind)));
  const [list, discovery] = [nodes_table(), discovery_table()];
  const links = links_table('This server has no routes, leaf nodes or gateways.');
  const lacking = note();
  root.append(card('Topology', legend, h('div', {class: 'body'}, drawing)), list.element, lacking,
    links.element, discovery.element);
  return tier => {
    patch(drawing, topology(tier, drawing.clientWidth));
    list.set(tier.nodes);
    patch(lacking, coverage(tier, tier.readable));
    links.update(distinct_links(tier), tier.now);
    discovery.set(tier.nodes.flatMap(sources_of), {has_gaps: lacks_nodes(tier, tier.insightful)});
  };
}
