// The clients of all nodes, and the details of one.

import {TimeChart} from './charts.js';
import {address, badge, card, choice, columns, facts, h, link, note, patch} from './dom.js';
import {coverage} from './findings.js';
import * as format from './format.js';
import {is_hidden_subscription} from './internal.js';
import {client_name} from './names.js';
import {loss_of, loss_text} from './network.js';
import {Table, minor, number_column, text_column} from './table.js';
import {Rates, ask, ask_each, recent_rates} from './tier.js';
import {account_column, account_link, client_link, node_column, node_link}
  from './traffic_tables.js';

const {bytes, count, date_time, duration, exact, nanoseconds, peer_address, rate, span} = format;

const limits = [['250', '250 per node'], ['1000', '1,000 per node'], ['3000', '3,000 per node']];
// A server renews a list of more than 256 connections only every 10 s.
const interval_for = page => page.total > 256 ? 10_000 : 500;

// Adds the node and the current rates: those of the traffic insight, or else from the counters.
function with_rates(one, node, page, rates) {
  const measured = rates.of(`${node.id} ${one.cid}`, Date.parse(page.now),
    {in_msgs: one.in_msgs, out_msgs: one.out_msgs}, interval_for(page));
  const busy = list => node.traffic?.[list].find(each => each.cid === one.cid)?.msgs_per_sec;
  return {...one, node, account: one.account || '$G', user: one.authorized_user,
    in_rate: busy('publishers') ?? measured.in_msgs,
    out_rate: busy('subscribers') ?? measured.out_msgs};
}

// The busiest clients belong in the table even if the page of /connz lacks them.
function busy_rows(node, listed, account) {
  const rows = new Map();
  for (const [list, key] of [['publishers', 'in_rate'], ['subscribers', 'out_rate']]) {
    for (const one of node.traffic?.[list] || [])
      if (!listed.some(each => each.cid === one.cid) && (!account || one.account === account))
        rows.set(one.cid, {...one, ...rows.get(one.cid), node, [key]: one.msgs_per_sec});
  }
  return [...rows.values()];
}

// nats-server also lists its leaf nodes here.
const flags = ({kind, node, cid, wirebird: one = {}}) => [
  loss_of(node, cid) && [' ', badge('packet loss', 'warn')],
  kind === 'Leafnode' && [' ', badge('leaf node')],
  one.throttled && [' ', badge('throttled', 'warn')],
  one.dropped_msgs > 0 && [' ', badge(`${count(one.dropped_msgs)} dropped` +
    (one.replaced_msgs > 0 ? `, ${count(one.replaced_msgs)} of them replaced` : ''), 'warn')],
  one.conflated_msgs > 0 && [' ', badge(`${count(one.conflated_msgs)} conflated`)],
];

// `server_sort`: the order in which each node chooses its rows when it has too many.
function columns_for(is_closed) {
  const by = server_sort => ({server_sort});
  return [
    text_column('Client', client_name, {show: (_, one) => [client_link(one), flags(one)]}),
    node_column, minor(account_column), minor(text_column('User', one => one.user)),
    minor(text_column('Address', peer_address)),
    ...is_closed ? [
      text_column('Reason', one => one.reason),
      minor(number_column('Published', one => one.in_msgs, count, by('msgs_from'))),
      minor(number_column('Delivered', one => one.out_msgs, count, by('msgs_to'))),
      number_column('Closed', one => Date.parse(one.stop), date_time, by('stop')),
    ] : [
      number_column('Published', one => one.in_rate, rate, by('msgs_from')),
      number_column('Delivered', one => one.out_rate, rate, by('msgs_to')),
      minor(number_column('Pending', one => one.pending_bytes, bytes, by('pending'))),
      minor(number_column('Subs', one => one.subscriptions, exact, by('subs'))),
      minor(number_column('RTT', one => nanoseconds(one.rtt), duration)),
      minor(number_column('Uptime', one => one.uptime && nanoseconds(one.uptime) / 1e6, span,
        by('start'))),
    ],
  ];
}

export function connections(root, parameters) {
  const {node: node_id = '', state = 'open', account = '', limit = limits[0][0]} = parameters;
  const is_closed = state === 'closed';
  const go = name => value => {
    location.hash = address('connections', {...parameters, [name]: value});
  };
  const node_choice = choice('Node', [], node_id, go('node'));
  const table = new Table(account ? `Connections of ${account}` : 'Connections',
    columns_for(is_closed), {sort: is_closed ? 'Closed' : 'Published', empty: 'No connections.',
      tools: [node_choice, choice('State', [['open', 'Open'], ['closed', 'Closed']], state,
        go('state')), choice('Rows to load', limits, limit, go('limit'))]});
  const [lacking, rates] = [note(), new Rates()];
  root.append(table.element, lacking);
  return async tier => {
    patch(node_choice, [{id: '', label: 'All nodes'}, ...tier.readable].map(({id, label}) =>
      h('option', {value: id, selected: id === node_id}, label)));
    const {answers, errors} = await ask_each(
      tier.readable.filter(node => !node_id || node.id === node_id), 'connz',
      {state, limit, auth: 1, acc: account, sort: table.sorted_by.server_sort});
    table.set(answers.flatMap(({node, page}) => {
      const rows = (page.connections || []).map(one => with_rates(one, node, page, rates));
      return is_closed || rows.length >= page.total
        ? rows : [...rows, ...busy_rows(node, rows, account)];
    }));
    rates.finish();
    const cut = answers.filter(({page}) => page.num_connections < page.total).map(({node, page}) =>
      `${node.label}: ${exact(page.num_connections)} of ${exact(page.total)} are loaded.`);
    patch(lacking, coverage(tier, tier.readable, [...cut, ...errors]));
  };
}

const identity = one => facts([
  ['Client', client_name(one)],
  ['State', one.stop ? [badge('closed', 'bad'), ` ${one.reason}`]
    : [badge('open', 'good'), flags(one)]],
  ['Node', node_link(one.node)], ['Id', one.cid], ['Address', peer_address(one)],
  ['Account', account_link(one.account)], ['User', one.user],
  ['Library', [one.lang, one.version].filter(Boolean).join(' ')], ['Protocol', one.type],
  ['TLS', one.tls_version && `${one.tls_version}, ${one.tls_cipher_suite}`],
  ['Connected', date_time(one.start)], ['Last active', date_time(one.last_activity)],
  ['Closed', date_time(one.stop)],
]);

function traffic(one) {
  const {tcp, rate_limit = {}, throttled_ms, slow_consumer_policy, dropped_msgs, dropped_bytes,
    replaced_msgs, conflated_msgs, unreported_msgs} = one.wirebird || {};
  const {msgs_per_sec, bytes_per_sec} = rate_limit;
  const loss = loss_of(one.node, one.cid);
  return facts([
    ['Published', `${exact(one.in_msgs)} (${bytes(one.in_bytes)})`],
    ['Delivered', `${exact(one.out_msgs)} (${bytes(one.out_bytes)})`],
    ['Main subject', one.node.traffic?.publishers.find(each => each.cid === one.cid)?.subject],
    ['Pending', bytes(one.pending_bytes)], ['Round trip', duration(nanoseconds(one.rtt))],
    ['Rate limit', [msgs_per_sec && rate(msgs_per_sec),
      bytes_per_sec && format.byte_rate(bytes_per_sec)].filter(Boolean).join(', ')],
    ['Throttled for', throttled_ms && duration(1e6 * throttled_ms)],
    ['Slow-consumer policy', slow_consumer_policy],
    ['Dropped', dropped_msgs && `${exact(dropped_msgs)} (${bytes(dropped_bytes)})`],
    ['Of these, replaced', replaced_msgs && exact(replaced_msgs)],
    ['Of these, not yet reported', unreported_msgs && exact(unreported_msgs)],
    ['Conflated by an interval', conflated_msgs && exact(conflated_msgs)],
    ['TCP round trip', tcp && duration(1000 * tcp.rtt_us)], ['Retransmissions', tcp?.retransmits],
    ['Segments behind a gap', tcp?.behind_gap], ['Packet loss', loss && loss_text(loss)],
    ['Congestion window', tcp && bytes(tcp.cwnd_bytes)],
  ]);
}

async function find_connection(node, cid) {
  for (const state of ['open', 'closed']) {
    const page = await ask(node, 'connz', {cid, state, auth: 1, subs: 'detail'});
    if (page.connections?.length) return page;
  }
  return null;
}

export function connection(root, {node: node_id, cid}) {
  const chart_seconds = 60;
  const [about, counters] = [h('div', {class: 'body'}), h('div', {class: 'body'})];
  const chart = new TimeChart('Message rate', {format: rate,
    lines: [['in_rate', 'Published', '--blue'], ['out_rate', 'Delivered', '--green']]});
  const subscriptions = new Table('Subscriptions', [
    text_column('Subject', one => one.subject), text_column('Queue group', one => one.qgroup),
    minor(text_column('Sid', one => one.sid)), number_column('Messages', one => one.msgs, exact),
  ], {sort: 'Messages', empty: 'It has no subscriptions.'});
  const more = h('div', {class: 'stack'},
    columns(card('Traffic', null, counters), chart.element), subscriptions.element);
  root.append(card('Summary', link('All connections', 'connections'), about), more);
  const rates = new Rates();
  let points = recent_rates(node_id, Number(cid));
  return async tier => {
    const node = tier.readable.find(one => one.id === node_id);
    const page = node && await find_connection(node, cid);
    more.hidden = !page;
    if (!more.isConnected) return;
    if (!page) return patch(about, note(`The node ${node ? 'has no such client' : 'is gone'}.`));
    const one = with_rates(page.connections[0], node, page, rates);
    rates.finish();
    patch(about, identity(one));
    patch(counters, traffic(one));
    subscriptions.set(
      (one.subscriptions_list_detail || []).filter(each => !is_hidden_subscription(each)));
    points = [...points.slice(-chart_seconds),
      {time: Date.now(), in_rate: one.in_rate, out_rate: one.out_rate}];
    chart.draw(points, chart_seconds);
  };
}
