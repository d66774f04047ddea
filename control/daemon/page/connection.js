// The details of one client.

import {TimeChart} from './charts.js';
import {flags, with_rates} from './connections.js';
import {badge, card, columns, facts, h, link, loading, note, patch} from './dom.js';
import * as format from './format.js';
import {is_hidden_subscription} from './internal.js';
import {filters_of} from './mqtt.js';
import {client_name} from './names.js';
import {loss_of, loss_text} from './network.js';
import {ask} from './requests.js';
import {Table, minor, number_column, text_column} from './table.js';
import {Rates, recent_rates, state_name} from './tier.js';
import {account_link, node_link} from './traffic_tables.js';

/**
 * @typedef {import('./requests.js').TierNode & Record<string, any>} TierNode
 * @typedef {Record<string, any>} Client a row of /connz, with its `node` and its rates
 */

const {bytes, date_time, duration, exact, nanoseconds, peer_address, plural, rate} = format;

// The server searches a longer list of subscriptions, if it can.
const listed_subscriptions_max = 1000;

/**
 * @param {Client} one
 * @returns {HTMLElement}
 */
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

/**
 * @param {Client} one
 * @returns {HTMLElement}
 */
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

/**
 * @param {TierNode} node
 * @param {string} cid
 * @returns {Promise<any>} the answer of /connz, or null
 */
async function find_connection(node, cid) {
  for (const state of ['open', 'closed']) {
    const page = await ask(node, 'connz', {cid, state, auth: 1});
    if (page.connections?.length) return page;
  }
  return null;
}

/**
 * @param {Client} client
 * @param {Table} table
 * @returns {Promise<{rows: any[], unloaded: number}>}
 */
async function read_subscriptions({node, cid, stop, subscriptions}, table) {
  if (subscriptions === 0) return {rows: [], unloaded: 0};
  if (node.status && !stop && subscriptions > listed_subscriptions_max) {
    const {limit} = table.request();
    // The server looks for one text, and the table applies the other words to its rows.
    const search = table.words.toSorted((left, right) => right.length - left.length)[0];
    const sort = table.sorted_by.is_number ? 'msgs' : 'subject';
    const {subscriptions_list: rows = [], total} =
      await ask(node, 'subsz', {subs: 1, cid, search, sort, limit});
    // A server that ignores these parameters lists other clients too, or more than this one has.
    if (total <= subscriptions && rows.every(one => one.cid === cid))
      return {rows, unloaded: total - rows.length};
  }
  const page = await ask(node, 'connz', {cid, state: stop && 'closed', subs: 'detail'});
  return {rows: page.connections?.[0]?.subscriptions_list_detail || [], unloaded: 0};
}

/**
 * @param {Client} client
 * @param {number} listed how many of its subscriptions the server has listed
 * @returns {string} the text for a table without rows
 */
function why_none_is_listed({stop, subscriptions}, listed) {
  if (listed > 0) return 'It has only internal subscriptions.';
  if (subscriptions === 0) return `It ${stop ? 'had' : 'has'} no subscriptions.`;
  return `It had ${plural(subscriptions, 'subscription')}, of which the server keeps no list.`;
}

/** @returns {{element: HTMLElement, update: (client: Client) => Promise<void>}} */
function subscriptions_table() {
  const all_columns = [
    text_column('Topic filter', one => one.topic), text_column('Subject', one => one.subject),
    text_column('Queue group', one => one.qgroup), minor(text_column('Sid', one => one.sid)),
    number_column('Messages', one => one.msgs, exact)];
  const table = new Table('Subscriptions', all_columns.slice(1), {sort: 'Messages'});
  const update = async client => {
    const request = table.request_key;
    const {rows, unloaded} = await read_subscriptions(client, table);
    const shown = rows.filter(one => !is_hidden_subscription(one));
    const is_mqtt = client.type === 'mqtt';
    if (is_mqtt && table.columns !== all_columns) table.set_columns(all_columns, 'Messages');
    table.options.empty = why_none_is_listed(client, rows.length);
    table.set(is_mqtt ? filters_of(shown) : shown, unloaded > 0 ? {unloaded, request} : {});
  };
  return {element: table.element, update};
}

/**
 * The id of a client holds only until its node restarts, so this view names the node by its id.
 * @param {TierNode | undefined} node
 * @returns {string}
 */
function why_not_shown(node) {
  if (!node) return 'Its node has restarted or is no longer listed, so the connection has ended.';
  if (node.restricted) return `The monitoring of ${node.label} does not admit you.`;
  if (node.connections === undefined)
    return `Nothing is known of it, because there is no answer from ${node.label} ` +
      `(${state_name(node)}).`;
  return `It is not connected to ${node.label}, nor among the closed connections kept there.`;
}

/**
 * @param {HTMLElement} root
 * @param {{node: string, cid: string}} parameters
 * @returns {(tier: import('./tier.js').Tier) => Promise<void>}
 */
export function connection(root, {node: node_id, cid}) {
  const chart_seconds = 60;
  const [about, counters] = [h('div', {class: 'body'}, loading()), h('div', {class: 'body'})];
  const chart = new TimeChart('Message rate', {format: rate,
    lines: [['in_rate', 'Published', '--blue'], ['out_rate', 'Delivered', '--green']]});
  const subscriptions = subscriptions_table();
  const more = h('div', {class: 'stack', hidden: true},
    columns(card('Traffic', null, counters), chart.element), subscriptions.element);
  root.append(card('Summary', link('All connections', 'connections'), about), more);
  const rates = new Rates();
  let points = recent_rates(node_id, Number(cid));
  return async tier => {
    const node = tier.by_id.get(node_id);
    const page = tier.readable.includes(node) && await find_connection(node, cid);
    more.hidden = !page;
    if (!more.isConnected) return;
    if (!page) return patch(about, note(why_not_shown(node)));
    const one = with_rates(page.connections[0], node, page, rates);
    rates.finish();
    patch(about, identity(one));
    patch(counters, traffic(one));
    points = [...points.slice(-chart_seconds),
      {time: Date.now(), in_rate: one.in_rate, out_rate: one.out_rate}];
    chart.draw(points, chart_seconds);
    await subscriptions.update(one);
  };
}
