// One node: its state, its history, and for Wirebird its latency and workers.

import {History, byte_series, client_series, latency_series, message_series} from './charts.js';
import {card, columns, facts, h, link, loading, note, patch, with_bar} from './dom.js';
import {bytes, count, date_time, duration, exact, percent, plural, rate, sum} from './format.js';
import {internal} from './internal.js';
import {difference, histogram_of, latency_window_ms, percentile} from './latency.js';
import {distinct_links, links_table} from './link_table.js';
import {recall, remember} from './location.js';
import {is_key} from './names.js';
import {network_details} from './network.js';
import {software, state_badge} from './nodes.js';
import {ask} from './requests.js';
import {engine_fault} from './storage.js';
import {Table, minor, number_column, text_column} from './table.js';
import {Rates, client_subscriptions} from './tier.js';

// Only Wirebird counts the subscriptions of its clients apart from the others.
async function subscriptions_of(node) {
  if (node.status) return node.subscriptions;
  const by_account = await client_subscriptions(node);
  return by_account && sum([...by_account.values()], number => number);
}

function facts_of(node, subscriptions) {
  const known = (value, format) => value !== undefined && format(value);
  return facts([
    ['Name', is_key(node.name) ? 'none; set server_name' : node.name],
    ['State', state_badge(node)],
    ['Since', node.state !== 'up' && date_time(node.since)],
    ['Software', software(node)],
    ['Storage engine', known(node.status?.engine, ({version, restarts}) =>
      `${version}, ${plural(restarts, 'restart')}`)],
    ['Cluster', node.cluster],
    ['Transport', node.status?.transport],
    ['Started', date_time(node.start)],
    ['Connections', known(node.connections, number =>
      link(exact(number), 'connections', {node: node.ref}))],
    ['Subscriptions', known(subscriptions, exact)],
    ['With internal subscriptions', internal.is_shown && known(node.all_subscriptions, exact)],
    ['CPU', known(node.cpu, percent)],
    ['Memory', known(node.mem, bytes)],
    ['Slow consumers', known(node.slow_consumers, exact)],
    ['Messages dropped', known(node.status?.dropped_msgs, exact)],
    ['Of these, replaced', known(node.status?.replaced_msgs, exact)],
    ['Conflated by an interval', known(node.status?.conflated_msgs, exact)],
    ['Id', !node.id.includes(':') && node.id],
  ]);
}

function why_unreadable(node) {
  if (node.needs_login) return 'Its monitoring needs a login, from an address that it admits.';
  if (node.restricted) return 'Its monitoring does not admit your address: see monitor_allow.';
  if (node.state !== 'up') return '';
  return 'It answers no requests in the system account, so only its links are known.';
}

function latency_table() {
  const at = (title, share) =>
    number_column(title, row => percentile(row.pairs, share), duration);
  return new Table('Latency, from receiving a message to sending it', [
    text_column('Period', row => row.period),
    at('p50', 0.5), at('p99', 0.99), at('p99.9', 0.999), at('p99.99', 0.9999),
  ], {id: 'latency', is_brief: true});
}

function workers_table() {
  return new Table('Workers', [
    text_column('Worker', one => String(one.id)),
    number_column('Busy', one => one.busy, share => with_bar(percent(100 * share), share)),
    number_column('Clients', one => one.connections, exact),
    number_column('In', one => one.rates.in_msgs, rate),
    number_column('Out', one => one.rates.out_msgs, rate),
    minor(number_column('Iteration p99', one => one.loop.p99_ns, duration)),
    minor(number_column('Longest', one => one.loop_max_ns, duration)),
    minor(number_column('Arena', ({arena}) => 100 * arena.used_bytes / arena.limit_bytes, percent)),
  ], {is_brief: true, page: 1024});
}

function worker_details() {
  const [latency, workers, rates] = [latency_table(), workers_table(), new Rates()];
  const drops = new Table('Drops', [text_column('What and why', ([name]) => name),
    number_column('Count', ([, number]) => number, exact)],
  {sort: 'Count', empty: 'Nothing has been dropped, refused or closed.'});
  let readings = [];
  const update = page => {
    // The counters begin anew when the node restarts.
    readings = readings.filter(one => one.server_id === page.server_id);
    const time = Date.parse(page.now);
    const buckets = histogram_of(page.workers.map(one =>
      Object.entries(one.latency.buckets || {})));
    readings = [...readings.filter(one => time - one.time <= latency_window_ms),
      {time, buckets, server_id: page.server_id}];
    latency.set([{period: 'last 10 s', pairs: difference(buckets, readings[0].buckets)},
      {period: 'since start', pairs: [...buckets]}]);
    workers.set(page.workers.map(one =>
      ({...one, rates: rates.of(one.id, time, {in_msgs: one.in_msgs, out_msgs: one.out_msgs})})));
    rates.finish();
    const names = new Set(page.workers.flatMap(one => Object.keys(one.drops)));
    drops.set([...names].map(name => [name, sum(page.workers, one => one.drops[name])]));
  };
  return {element: h('div', {class: 'stack', hidden: true}, workers.element,
    columns(latency.element, drops.element)), update};
}

const jetstream_facts = page => facts([
  ['Streams', exact(page.streams)], ['Consumers', exact(page.consumers)],
  ['Messages', count(page.messages)], ['Memory', bytes(page.memory)],
  ['Storage', bytes(page.storage)], ['API requests', exact(page.api?.total)],
  ['API errors', exact(page.api?.errors)], ['Meta leader', page.meta_cluster?.leader],
]);

export function node(root) {
  const [summary, streams] = [1, 2].map(() => h('div', {class: 'body'}, loading()));
  const links = links_table('It has no routes, leaf connections or gateways.');
  const history = new History();
  const charts = columns(history.chart('Message rate', message_series),
    history.chart('Data rate', byte_series), history.chart('Clients', client_series));
  const latency_chart = history.chart('Latency', latency_series);
  const [details, network] = [worker_details(), network_details()];
  const jetstream = card('JetStream', link('All streams', 'streams'), streams);
  jetstream.hidden = true;
  root.append(card('Summary', link('All nodes', 'nodes'), summary), charts, latency_chart,
    links.element, details.element, network.element, jetstream);
  return async tier => {
    if (!summary.isConnected) return;
    const one = tier.find(recall('id'));
    if (one) remember({id: one.ref});
    const is_readable = tier.readable.includes(one);
    const subscriptions = is_readable ? await subscriptions_of(one) : undefined;
    patch(summary, one ? [facts_of(one, subscriptions), !is_readable && note(why_unreadable(one))]
      : note('This server knows no node with that name or id.'));
    links.element.hidden = !one;
    links.update(distinct_links(tier).filter(each => each.from === one || each.to === one),
      tier.now, {has_gaps: !is_readable});
    charts.hidden = !is_readable;
    latency_chart.hidden = !is_readable || !one.status;
    details.element.hidden = !is_readable || !one.traffic;
    jetstream.hidden = !is_readable || !one.jetstream || Boolean(engine_fault(one));
    await network.update(is_readable ? one : undefined);
    if (!is_readable) return;
    history.update([one], tier.time);
    if (one.traffic) details.update(await ask(one, 'workerz', {buckets: 1}));
    if (!jetstream.hidden) patch(streams, jetstream_facts(await ask(one, 'jsz')));
  };
}
