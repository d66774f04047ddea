// The streams, buckets and consumers of the tier.

import {coverage} from './coverage.js';
import {h, note, patch, tile, with_bar} from './dom.js';
import {finding_items} from './findings.js';
import {bytes, count, exact, exact_span, missing, percent, plural, span, sum} from './format.js';
import {internal, is_hidden_stream} from './internal.js';
import {Storage, asset_badge, bucket_of, consumer_link, consumer_name, engine_fault, is_away,
  replicas_of, state_name, state_rank, stream_link, tone_of} from './storage.js';
import {Table, by, minor, number_column, text_column} from './table.js';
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

const by_state = {sort: 'State', is_served: true, tone: row => tone_of(row) === 'bad' && 'bad'};
const state_column = text_column('State',
  row => `${state_rank(row)} ${state_name(row)} ${row.account} ${row.stream} ${row.consumer || ''}`,
  {field: 'rank', show: (_, row) => asset_badge(row)});
const stream_column = text_column('Stream', row => row.stream,
  {field: 'stream', show: (_, row) => stream_link(row)});
const leader_column = minor(by('leader', text_column('Leader', leader_of)));
const store_columns = [
  by('bytes', number_column('Size', row => row.bytes, bytes)),
  minor(by('limit_ratio', number_column('Of limit', row => row.limit_ratio, (share, row) =>
    (row.max_msgs || row.max_bytes) && with_bar(percent(100 * share), share)))),
  minor(by('num_replicas',
    number_column('Replicas', row => row.num_replicas, (_, row) => replicas_text(row)))),
];

const streams_table = () => new Table('Streams', [
  stream_column, minor(account_column), state_column,
  minor(by('storage', text_column('Storage', row => row.storage))), leader_column,
  minor(by('consumer_count', number_column('Consumers', row => row.consumer_count || 0, exact))),
  by('messages', number_column('Messages', row => row.messages, count)),
  ...store_columns,
], {...by_state, empty: 'There are no streams.'});

const buckets_table = () => new Table('Buckets', [
  text_column('Bucket', row => bucket_of(row).name,
    {field: 'stream', show: (name, row) => stream_link(row, name)}),
  minor(account_column), state_column,
  minor(by('stream', text_column('Kind', row => bucket_of(row).kind))), leader_column,
  minor(by('max_age', number_column('Expiry', row => row.max_age / 1e6, exact_span))),
  by('num_subjects', number_column('Keys, with deleted',
    row => bucket_of(row).kind === 'key-value' ? row.num_subjects || 0 : undefined, count)),
  ...store_columns,
], {...by_state, empty: 'There are no key-value buckets or object stores.'});

export const consumers_table = (...origin) => new Table('Consumers', [
  text_column('Consumer', consumer_name, {field: 'consumer', show: (_, row) => consumer_link(row)}),
  ...origin, state_column, leader_column,
  by('pending', number_column('Backlog', row => row.pending, exact)),
  minor(by('oldest_waiting_seconds',
    number_column('Oldest waiting', row => 1000 * row.oldest_waiting_seconds, span))),
  minor(by('ack_pending', number_column('Unacknowledged', row => row.ack_pending, exact))),
  minor(by('redelivered', number_column('Redelivered', row => row.redelivered, exact))),
], {...by_state, empty: 'There are no consumers.'});

const lists = {streams: of => of.streams.filter(row => !bucket_of(row)),
  buckets: of => of.streams.filter(bucket_of), consumers: of => of.consumers};

// Returns the update of a table with one of those lists. The view's own `storage` has the worst
// rows first, so the table needs requests of its own only for a search or for another order.
export function asset_rows(table, list, storage, is_wanted) {
  let searched = null;
  return async tier => {
    const [request, parameters] = [table.request_key, table.request()];
    if (!parameters.search && parameters.order === 'rank') searched = null;
    else if (searched?.request !== request)
      searched = {request, storage: new Storage({...storage.parameters, ...parameters, list})};
    const source = searched?.storage ?? storage;
    if (searched) await source.update(tier);
    const rows = lists[list](source).filter(is_wanted);
    if (rows.length > 0 || !source.is_loading) table.set(rows, {...source.extent, request});
  };
}

// `extent`: with gaps, the tiles have only lower bounds.
function count_tile(label, rows, extent) {
  if (extent.is_unknown) return tile(label, missing, 'unknown');
  const troubled = rows.filter(row => ['bad', 'warn'].includes(tone_of(row)));
  const number = (extent.has_gaps ? '≥ ' : '') + exact(rows.length);
  if (troubled.length === 0)
    return tile(label, number, extent.has_gaps ? 'none of these in trouble' : 'none in trouble');
  return tile(label, number, `${exact(troubled.length)} in trouble`,
    troubled.some(row => tone_of(row) === 'bad') ? 'bad' : 'warn');
}

function servers_tile({nodes, groups, extent}) {
  if (extent.is_unknown) return tile('Servers', missing, 'unknown');
  const working = nodes.filter(node => !is_away(node) && !engine_fault(node)).length;
  const leaders = [...groups.values()].map(meta => meta.has_quorum ? meta.leader : 'none');
  return tile('Servers', `${working} of ${nodes.length}`,
    leaders.length > 0 ? `meta leader: ${leaders.join(', ')}` : 'with JetStream',
    working < nodes.length ? 'bad' : '');
}

function sum_tiles(all, consumers, {is_unknown, has_gaps}) {
  if (is_unknown) return ['Stored', 'Backlog'].map(label => tile(label, missing, 'unknown'));
  const bound = has_gaps ? '≥ ' : '';
  const is_counted = consumers.every(row => row.pending !== undefined);
  return [
    tile('Stored', bound + bytes(sum(all, row => row.bytes)),
      plural(sum(all, row => row.messages), 'message')),
    tile('Backlog', is_counted ? bound + count(sum(consumers, row => row.pending)) : missing,
      `${count(sum(consumers, row => row.redelivered))} redelivered`)];
}

export function streams(root, {account}) {
  const storage = new Storage({acc: account, limit: 2000, no_internal: !internal.is_shown && 1});
  const attention = h('ul', {id: 'findings', class: 'findings'});
  const [tiles, lacking] = [h('div', {class: 'tiles'}), note()];
  const is_shown = row => !is_hidden_stream(row);
  const tables = Object.entries({streams: streams_table(), buckets: buckets_table(),
    consumers: consumers_table(stream_column, minor(account_column))});
  const updates = tables.map(([list, table]) => asset_rows(table, list, storage, is_shown));
  root.append(attention, tiles, ...tables.map(([, table]) => table.element), lacking);
  return async tier => {
    await storage.update(tier);
    await Promise.all(updates.map(update => update(tier)));
    patch(attention,
      finding_items(tier, 'active', ({kind}) => /^(engine|disk|jetstream)_/.test(kind)));
    if (storage.is_loading && storage.streams.length === 0) return;
    const shown = list => lists[list](storage).filter(is_shown);
    patch(tiles, servers_tile(storage),
      ['Streams', 'Buckets', 'Consumers'].map(label =>
        count_tile(label, shown(label.toLowerCase()), storage.extent)),
      sum_tiles(storage.streams.filter(is_shown), shown('consumers'), storage.extent));
    patch(lacking, account && `Only the account ${account} is shown. `,
      coverage(tier, tier.readable, storage.gaps));
  };
}
