// The first view: what needs attention, the totals of the tier, and where its traffic comes from.

import {History, byte_series, latency_series, message_series} from './charts.js';
import {coverage, lacks_nodes} from './coverage.js';
import {columns, h, link, note, patch, tile} from './dom.js';
import {attention_items, finding_items, unchecked_notes} from './findings.js';
import {byte_rate, count, duration, exact, plural, rate, sum} from './format.js';
import {is_hidden_subject} from './internal.js';
import {percentile} from './latency.js';
import {distinct_links} from './link_table.js';
import {nodes_table} from './nodes.js';
import {engine_fault} from './storage.js';
import {is_down} from './tier.js';
import {clients_table, subjects_table, unmatched_table} from './traffic_tables.js';

function tiles_of(tier) {
  const total = value => sum(tier.readable, value);
  const down = tier.nodes.filter(is_down).length;
  const present = tier.nodes.filter(node => node.state !== 'left').length;
  const hidden = tier.insightful.flatMap(node => node.traffic.no_subscriber)
    .filter(is_hidden_subject);
  const without_hidden = (all, key) => Math.max(0, all - sum(hidden, one => one[key]));
  const unmatched = without_hidden(tier.rate('no_subscriber_msgs'), 'msgs_per_sec');
  const unmatched_total = without_hidden(total(node => node.traffic?.no_subscriber_total), 'msgs');
  const latency = share => duration(percentile(tier.nodes.flatMap(node => node.latency), share));
  const replaced = total(node => node.status?.replaced_msgs);
  const faulty = tier.nodes.filter(engine_fault).length;
  const cut = distinct_links(tier).filter(one => one.is_down).length;
  const of_others = faulty ? `JetStream fails on ${faulty}`
    : cut ? `${plural(cut, 'link')} down` : 'all up';
  return [
    tile('Nodes', `${present - down} of ${present}`, down ? `${down} down` : of_others,
      down || faulty || cut ? 'bad' : ''),
    tile('Connections', exact(total(node => node.connections)),
      `on ${plural(tier.readable.length, 'node')}`),
    tile('Published', rate(tier.rate('in_msgs')), byte_rate(tier.rate('in_bytes'))),
    tile('Delivered', rate(tier.rate('out_msgs')), byte_rate(tier.rate('out_bytes'))),
    tile('Median latency', latency(0.5), `p99: ${latency(0.99)}`),
    tile('No subscriber', rate(unmatched), `${count(unmatched_total)} in all`,
      unmatched ? 'warn' : ''),
    tile('Slow consumers', count(total(node => node.slow_consumers)),
      `${count(total(node => node.status?.dropped_msgs))} msgs dropped` +
      (replaced ? `, ${count(replaced)} of them replaced` : '')),
  ];
}

export function overview(root) {
  const attention = h('ul', {id: 'findings', class: 'findings', 'aria-label': 'Findings'});
  const resolved = h('ul', {id: 'resolved', class: 'findings', 'aria-label': 'Resolved findings'});
  const past = h('details', {hidden: true}, h('summary'), resolved);
  const unchecked = h('div', {id: 'unchecked'});
  const tiles = h('div', {class: 'tiles'});
  const history = new History();
  const brief = view => ({is_brief: true, page: 5, tools: link('Show all', view)});
  const publishers = clients_table('Busiest publishers', true, brief('subjects'));
  const subscribers = clients_table('Busiest subscribers', false, brief('subjects'));
  const subjects = subjects_table('Busiest subjects', brief('subjects'));
  const unmatched = unmatched_table('Subjects without a subscriber', brief('subjects'));
  const nodes = nodes_table({...brief('nodes'), page: 10});
  const lacking = note();
  root.append(attention, unchecked, past, tiles,
    columns(history.chart('Message rate', message_series), history.chart('Data rate', byte_series)),
    history.chart('Latency of the slowest node', latency_series),
    columns(publishers.element, subjects.element, subscribers.element, unmatched.element),
    lacking, nodes.element);
  return tier => {
    patch(attention, attention_items(tier));
    patch(unchecked, unchecked_notes(tier));
    patch(resolved, finding_items(tier, 'resolved'));
    patch(past.firstChild, plural(resolved.children.length, 'resolved finding'));
    past.hidden = resolved.children.length === 0;
    patch(tiles, tiles_of(tier));
    const extent = {has_gaps: lacks_nodes(tier, tier.readable)};
    publishers.set(tier.clients('publishers'), extent);
    subscribers.set(tier.clients('subscribers'), extent);
    subjects.set(tier.subjects('subjects'), extent);
    unmatched.set(tier.subjects('no_subscriber'), extent);
    patch(lacking, coverage(tier, tier.insightful));
    nodes.set(tier.nodes);
    history.update(tier.readable, tier.time, tier.departures());
  };
}
