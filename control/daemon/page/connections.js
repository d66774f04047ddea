// The clients of all nodes.

import {coverage, gaps_of, lacks_nodes} from './coverage.js';
import {badge, choice, h, note, patch} from './dom.js';
import {bytes, count, date_time, duration, exact, nanoseconds, rate, span} from './format.js';
import {recall, remember} from './location.js';
import {loss_of} from './network.js';
import {ask_for_table} from './served.js';
import {Table, by, minor, number_column, text_column} from './table.js';
import {Rates} from './tier.js';
import {account_column, address_column, client_column, client_link, node_column, user_column}
  from './traffic_tables.js';

// A server renews a list of more than 256 connections only every 10 s.
const interval_for = page => page.total > 256 ? 10_000 : 500;

// Adds the node and the current rates: those of the traffic insight, or else from the counters.
export function with_rates(one, node, page, rates) {
  const measured = rates.of(`${node.id} ${one.cid}`, Date.parse(page.now),
    {in_msgs: one.in_msgs, out_msgs: one.out_msgs}, interval_for(page));
  const busy = list => node.traffic?.[list].find(each => each.cid === one.cid)?.msgs_per_sec;
  return {...one, node, account: one.account || '$G', user: one.authorized_user,
    in_rate: busy('publishers') ?? measured.in_msgs,
    out_rate: busy('subscribers') ?? measured.out_msgs};
}

// nats-server also lists its leaf nodes here.
export const flags = ({kind, node, cid, wirebird: one = {}}) => [
  loss_of(node, cid) && [' ', badge('packet loss', 'warn')],
  kind === 'Leafnode' && [' ', badge('leaf node')],
  one.throttled && [' ', badge('throttled', 'warn')],
  one.dropped_msgs > 0 && [' ', badge(`${count(one.dropped_msgs)} dropped` +
    (one.replaced_msgs > 0 ? `, ${count(one.replaced_msgs)} of them replaced` : ''), 'warn')],
  one.conflated_msgs > 0 && [' ', badge(`${count(one.conflated_msgs)} conflated`)],
];

// `sort` is nats-server's parameter for the descending order of a column.
function columns_for(is_closed) {
  const figure = (title, value, show, field, sort) =>
    number_column(title, value, show, {field, sort});
  return [
    {...client_column, show: (_, one) => [client_link(one), flags(one)]},
    node_column, minor(account_column), minor(user_column), minor(address_column),
    minor(by('type', text_column('Protocol', one => one.type))),
    ...is_closed ? [
      by('reason', text_column('Reason', one => one.reason)),
      minor(figure('Published', one => one.in_msgs, count, 'in_msgs', 'msgs_from')),
      minor(figure('Delivered', one => one.out_msgs, count, 'out_msgs', 'msgs_to')),
      figure('Closed', one => Date.parse(one.stop), date_time, 'stop', 'stop'),
    ] : [
      figure('Published', one => one.in_rate, rate, 'in_rate', 'msgs_from'),
      figure('Delivered', one => one.out_rate, rate, 'out_rate', 'msgs_to'),
      minor(figure('Pending', one => one.pending_bytes, bytes, 'pending_bytes', 'pending')),
      minor(figure('Subs', one => one.subscriptions, exact, 'subscriptions', 'subs')),
      minor(figure('RTT', one => nanoseconds(one.rtt), duration, 'rtt')),
      minor(figure('Uptime', one => nanoseconds(one.uptime) / 1e6, span, 'uptime', 'start')),
    ],
  ];
}

// A server knows the rates of its busiest clients only, and `sort` orders the others by their
// totals. A nats-server does that by itself, which spares it the requests of a search.
function order_for(table, node) {
  const sort = table.is_descending ? table.sorted_by.sort : undefined;
  const is_native = sort && !node.status && !table.request(node).search;
  return is_native ? {sort, list: undefined, order: undefined} : {sort};
}

// The chosen node stays in the list while it does not answer.
function node_options(tier, ref) {
  const options = [['', 'All nodes'], ...tier.readable.map(node => [node.ref, node.label])];
  if (!options.some(([value]) => value === ref)) options.push([ref, tier.find(ref)?.label ?? ref]);
  return options.map(([value, text]) =>
    h('option', {value, 'data-key': value, selected: value === ref}, text));
}

export function connections(root, {account = ''}) {
  const is_closed = () => recall('state') === 'closed';
  const sort = () => is_closed() ? 'Closed' : 'Published';
  const node_choice = choice('Node', [], '', node => remember({node}));
  const state_choice = choice('State', [['', 'Open'], ['closed', 'Closed']], recall('state'),
    state => {
      remember({state});
      table.set_columns(columns_for(is_closed()), sort());
    });
  const table = new Table(account ? `Connections of ${account}` : 'Connections',
    columns_for(is_closed()), {id: 'connections', sort: sort(), is_served: true,
      empty: 'No connections.', tools: [node_choice, state_choice]});
  const [lacking, rates] = [note(), new Rates()];
  root.append(table.element, lacking);
  return async tier => {
    const chosen = tier.find(recall('node'));
    if (chosen) remember({node: chosen.ref});
    const [ref, state] = [recall('node'), recall('state')];
    patch(node_choice, node_options(tier, ref));
    const nodes = tier.readable.filter(node => !ref || node === chosen);
    const result = await ask_for_table(table, {nodes, endpoint: 'connz', list: 'connections',
      lacks_others: !ref && lacks_nodes(tier, nodes),
      parameters: node =>
        ({state: is_closed() && state, auth: 1, acc: account, ...order_for(table, node)})});
    if (state !== recall('state')) return;  // The table has other columns by now.
    table.set(result.answers.flatMap(({node, page}) =>
      (page.connections || []).map(one => with_rates(one, node, page, rates))), result.extent);
    rates.finish();
    patch(lacking, coverage(tier, tier.readable, [...gaps_of(result),
      ref && !chosen && `This server knows no node ${ref}.`,
      result.extent.unloaded > 0 && table.sorted_by.field?.endsWith('_rate') &&
        'Apart from its busiest clients, each node chooses its rows by their totals.']));
  };
}
