// One stream or bucket, and one consumer: configuration, history and replicas.

import {TimeChart} from './charts.js';
import {coverage} from './coverage.js';
import {badge, card, columns, facts, h, link, loading, note, patch} from './dom.js';
import {finding_items} from './findings.js';
import {bytes, count, date_time, duration, exact, exact_span, rate, span} from './format.js';
import {Storage, asset_badge, bucket_of, replicas_of, stream_link} from './storage.js';
import {asset_rows, consumers_table, leader_of} from './streams.js';
import {Table, number_column, text_column} from './table.js';
import {account_link} from './traffic_tables.js';

const of_limit = (value, limit, format) => format(value) + (limit ? ` of ${format(limit)}` : '');

const common_facts = row => [
  ['State', asset_badge(row)], ['Account', account_link(row.account)],
  ['Domain', row.is_clustered && row.scope], ['Leader', leader_of(row)],
  ['Created', date_time(row.created)],
];

function stream_facts(row) {
  const bucket = bucket_of(row);
  const has_keys = bucket?.kind === 'key-value';
  return [
    ['Stream', row.stream], ['Bucket', bucket && `${bucket.name} (${bucket.kind})`],
    ...common_facts(row),
    ['Messages', of_limit(row.messages, row.max_msgs, exact)],
    ['Size', of_limit(row.bytes, row.max_bytes, bytes)],
    ['Consumers', of_limit(row.consumer_count || 0, row.max_consumers, exact)],
    // A deleted key keeps its subject. An object has two, so their number would say nothing.
    bucket?.kind === 'objects' ? []
      : [has_keys ? 'Keys, with deleted ones' : 'Subjects in use', exact(row.num_subjects || 0)],
    ['Sequences', row.messages > 0 && `${exact(row.first_seq)} to ${exact(row.last_seq)}`],
    ['Last message', row.messages > 0 && date_time(row.last_ts)],
    ['Storage', row.storage], ['Retention', row.retention],
    ['At a limit', row.discard === 'new' ? 'refuses new' : 'discards old'],
    ['Maximum age', row.max_age && exact_span(row.max_age / 1e6)],
    [has_keys ? 'Revisions per key' : 'Messages per subject', row.max_msgs_per_subject],
    ['Largest message', row.max_msg_size && bytes(row.max_msg_size)],
    ['Subjects', row.subjects?.join(', ')],
    ['Copies from', row.sources.map(one =>
      `${one.name} (${one.error || `${exact(one.lag)} behind`})`).join(', ')],
  ];
}

const consumer_facts = row => [
  ['Consumer', row.consumer], ['Description', row.description],
  ['Stream', stream_link(row)], ...common_facts(row),
  ['Kind', `${row.durable ? 'durable' : 'ephemeral'}, ${row.deliver_subject ? 'push' : 'pull'}`],
  ['Backlog', exact(row.pending)],
  ['Oldest waiting message', row.oldest_waiting_seconds && span(1000 * row.oldest_waiting_seconds)],
  ['Unacknowledged', of_limit(row.ack_pending, row.max_ack_pending, exact)],
  ['Redelivered', exact(row.redelivered)], ['Deliveries', exact(row.delivered)],
  ['Acknowledged up to', exact(row.ack_floor)], ['Last delivery', date_time(row.last_active)],
  ['Waiting pulls', !row.deliver_subject && exact(row.num_waiting || 0)],
  ['Acknowledgement', row.ack_policy + (row.ack_wait ? `, within ${duration(row.ack_wait)}` : '')],
  ['Maximum deliveries', row.max_deliver], ['Delivers to', row.deliver_subject],
  ['Filter', row.filter_subject || row.filter_subjects?.join(', ')],
];

const replicas_table = () => new Table('Replicas', [
  text_column('Server', one => one.name),
  text_column('State', one => one.state, {show: (state, one) => badge(state, one.tone)}),
  number_column('Lag', one => one.lag, exact),
  number_column('Last heard', one => one.active, ns => ns && `${duration(ns)} ago`),
], {is_brief: true});

// Adds the rate of `counter`. Times become those of the browser's clock.
const points_of = ({history, offset}, counter) => history.map((one, i) => {
  const before = history[i - 1];
  return {...one, time: one.time + offset, rate: before &&
    1000 * Math.max(0, one[counter] - before[counter]) / (one.time - before.time)};
});

const line_chart = (title, format, ...lines) => new TimeChart(title, {format, lines});

// `list`: streams or consumers. `consumers`: a table for those of a stream.
function asset_view(root, wanted, {list, facts_of, counter, charts, consumers}) {
  const {scope = '', account} = wanted;
  const storage =
    new Storage({acc: account, stream: wanted.stream, consumer: wanted.consumer, limit: 2000});
  const attention = h('ul', {id: 'findings', class: 'findings'});
  const summary = h('div', {class: 'body'}, loading());
  const [replicas, lacking] = [replicas_table(), note()];
  const update_consumers = consumers && asset_rows(consumers, 'consumers', storage,
    one => one.scope === scope);
  const is_about_it = ({subject: one}) => (one.scope ?? '') === scope && one.account === account &&
    one.stream === wanted.stream && (!wanted.consumer || one.consumer === wanted.consumer);
  const details = h('div', {class: 'stack', hidden: true},
    columns(...charts.map(one => one.element), replicas.element), consumers?.element);
  root.append(attention, card('Summary', link('All streams', 'streams'), summary), details,
    lacking);
  return async tier => {
    await storage.update(tier);
    const row = storage[list].find(one => one.scope === scope && one.history);
    const absence = storage.extent.has_gaps
      ? 'Its state is unknown. It may be on a node that has not answered.'
      : 'No node has it. It may have been deleted.';
    patch(summary, row ? facts(facts_of(row)) : storage.is_loading ? loading() : note(absence));
    patch(attention, finding_items(tier, 'active', is_about_it));
    patch(lacking, coverage(tier, tier.readable, storage.gaps));
    details.hidden = !row;
    if (!row) return;
    const points = row.consumer && !row.is_leader ? [] : points_of(row, counter);
    const seconds = Math.max(60, (Date.now() - points[0]?.time) / 1000 || 0);
    if (!details.isConnected) return;
    for (const chart of charts) chart.draw(points, Math.min(seconds, 3600));
    replicas.element.hidden = !row.is_clustered;
    replicas.set(replicas_of(row));
    await update_consumers?.(tier);
  };
}

export const stream = (root, wanted) => asset_view(root, wanted, {
  list: 'streams', facts_of: stream_facts, counter: 'last_seq', consumers: consumers_table(),
  charts: [line_chart('Message rate', rate, ['rate', 'Stored', '--blue']),
    line_chart('Messages', count, ['messages', 'In the stream', '--blue'],
      ['replica_lag', 'Lag of the slowest replica', '--amber']),
    line_chart('Size', bytes, ['bytes', 'Of one replica', '--blue'])],
});

export const consumer = (root, wanted) => asset_view(root, wanted, {
  list: 'consumers', facts_of: consumer_facts, counter: 'delivered',
  charts: [line_chart('Backlog', count, ['pending', 'Not yet delivered', '--blue']),
    line_chart('Delivery rate', rate, ['rate', 'Delivered', '--green']),
    line_chart('In flight', count, ['ack_pending', 'Unacknowledged', '--blue'],
      ['redelivered', 'Redelivered', '--amber'])],
});
