// The streams, buckets and consumers of the tier.

import {h, note, patch, tile, with_bar} from './dom.js';
import {coverage, finding_item} from './findings.js';
import {bytes, count, exact, missing, percent, plural, span, sum} from './format.js';
import {Storage, asset_badge, bucket_of, consumer_link, consumer_name, engine_fault, replicas_of,
  state_name, state_rank, stream_link, tone_of} from './storage.js';
import {service_findings} from './storage_findings.js';
import {Table, minor, number_column, text_column} from './table.js';
import {is_down} from './tier.js';
import {account_column} from './traffic_tables.js';

export function leader_of(row) {
  if (row.state === 'unavailable' || row.state === 'no_quorum') return '';
  return row.is_clustered ? row.leader : row.node.label;
}

function replicas_text(row) {
  const all = replicas_of(row);
  const total = Math.max(all.length, row.num_replicas || 0);
  const failed = all.filter(one => one.tone === 'bad').length;
  const unknown = total - all.filter(one => !one.is_unknown).length;
  if (unknown === 0) return `${total - failed} of ${total}`;
  return `${total} (${failed > 0 ? `${failed} missing, ` : ''}${unknown} not visible)`;
}

const by_state = {sort: 'State', tone: row => tone_of(row) === 'bad' && 'bad'};
const state_column = text_column('State',
  row => `${state_rank(row)} ${state_name(row)} ${row.stream} ${row.consumer || ''} ${row.account}`,
  {show: (_, row) => asset_badge(row)});
const leader_column = minor(text_column('Leader', leader_of));
const store_columns = [
  number_column('Size', row => row.bytes, bytes),
  minor(number_column('Of limit', row => row.limit_ratio, (share, row) =>
    (row.max_msgs || row.max_bytes) && with_bar(percent(100 * share), share))),
  minor(number_column('Replicas', row => row.num_replicas, (_, row) => replicas_text(row))),
];

const streams_table = () => new Table('Streams', [
  text_column('Stream', row => row.stream, {show: (_, row) => stream_link(row)}),
  minor(account_column), state_column,
  minor(text_column('Storage', row => row.storage)), leader_column,
  minor(number_column('Consumers', row => row.consumer_count || 0, exact)),
  number_column('Messages', row => row.messages, count),
  ...store_columns,
], {...by_state, empty: 'There are no streams.'});

const buckets_table = () => new Table('Buckets', [
  text_column('Bucket', row => bucket_of(row).name, {show: (name, row) => stream_link(row, name)}),
  minor(account_column), state_column,
  minor(text_column('Kind', row => bucket_of(row).kind)), leader_column,
  minor(number_column('Expiry', row => row.max_age / 1e6, span)),
  number_column('Keys',
    row => bucket_of(row).kind === 'key-value' ? row.num_subjects || 0 : undefined, count),
  ...store_columns,
], {...by_state, empty: 'There are no key-value buckets or object stores.'});

export const consumers_table = (...origin) => new Table('Consumers', [
  text_column('Consumer', consumer_name, {show: (_, row) => consumer_link(row)}),
  ...origin, state_column, leader_column,
  number_column('Backlog', row => row.pending, exact),
  minor(number_column('Unacknowledged', row => row.ack_pending, exact)),
  minor(number_column('Redelivered', row => row.redelivered, exact)),
], {...by_state, empty: 'There are no consumers.'});

function count_tile(label, rows) {
  const troubled = rows.filter(row => ['bad', 'warn'].includes(tone_of(row)));
  if (troubled.length === 0) return tile(label, exact(rows.length), 'none in trouble');
  return tile(label, exact(rows.length), `${exact(troubled.length)} in trouble`,
    troubled.some(row => tone_of(row) === 'bad') ? 'bad' : 'warn');
}

function servers_tile({nodes, groups}) {
  const working = nodes.filter(node => !is_down(node) && !engine_fault(node)).length;
  const leaders = [...groups.values()].map(meta => meta.has_quorum ? meta.leader : 'none');
  return tile('Servers', `${working} of ${nodes.length}`,
    leaders.length > 0 ? `meta leader: ${leaders.join(', ')}` : 'with JetStream',
    working < nodes.length ? 'bad' : '');
}

export function streams(root, {account}) {
  const storage = new Storage({acc: account, limit: 2000});
  const attention = h('ul', {id: 'findings', class: 'findings'});
  const [tiles, lacking] = [h('div', {class: 'tiles'}), note()];
  const tables = [streams_table(), buckets_table(), consumers_table(
    text_column('Stream', row => row.stream, {show: (_, row) => stream_link(row)}),
    minor(account_column))];
  root.append(attention, tiles, ...tables.map(table => table.element), lacking);
  return async tier => {
    await storage.update(tier);
    const {streams: all, consumers} = storage;
    if (storage.is_loading && all.length === 0) return;
    const lists = [all.filter(row => !bucket_of(row)), all.filter(bucket_of), consumers];
    const is_known = consumers.every(row => row.pending !== undefined);
    tables.forEach((table, i) => table.set(lists[i]));
    patch(attention, service_findings(tier).map(finding_item));
    patch(tiles, servers_tile(storage),
      ['Streams', 'Buckets', 'Consumers'].map((label, i) => count_tile(label, lists[i])),
      tile('Stored', bytes(sum(all, row => row.bytes)),
        plural(sum(all, row => row.messages), 'message')),
      tile('Backlog', is_known ? count(sum(consumers, row => row.pending)) : missing,
        `${count(sum(consumers, row => row.redelivered))} redelivered`));
    patch(lacking, account && `Only the account ${account} is shown. `,
      coverage(tier, tier.readable, storage.gaps));
  };
}
