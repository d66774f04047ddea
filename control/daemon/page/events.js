// What has happened to the nodes of the tier and to their clients.

import {coverage, gaps_of, lacks_nodes} from './coverage.js';
import {badge, choice, note, patch} from './dom.js';
import {date_time, peer_address} from './format.js';
import {recall, remember} from './location.js';
import {client_name, node_name} from './names.js';
import {ask_for_table} from './served.js';
import {Table, by, minor, text_column} from './table.js';
import {account_column, client_link, node_column, user_column} from './traffic_tables.js';

// The servers search the types of their events, so those have the same words here.
const types = {
  node_joined: ['node joined', 'good'], node_back: ['node is back', 'good'],
  node_leaving: ['node is leaving', 'warn'], node_left: ['node left', ''],
  node_silent: ['node is silent', 'bad'], node_lost: ['node lost', 'bad'],
  slow_consumer: ['slow consumer', 'warn'], config_applied: ['config applied', 'good'],
  publishers_stalled: ['publishers stalled', 'warn'], resync: ['resync', 'warn'],
};
const describe = ({type, login_refused, is_abnormal}) => login_refused ? ['login refused', 'warn']
  : types[type] || [type.replaceAll('_', ' '), is_abnormal ? 'warn' : ''];
const is_routine = one =>
  one.type.startsWith('connection_') && !one.is_abnormal && !one.login_refused;
const cause = one =>
  one.reason || one.changes || (one.lost && `${one.lost} or more events are missing`);
const about_client = one => ` from ${peer_address(one)}${cause(one) ? `: ${cause(one)}` : ''}`;
const key_of = one => `${one.node.id} ${one.type} ${one.number}`;
// A server keeps so many routine events.
const events_max = 1024;

const rows_of = ({answers}) =>
  answers.flatMap(({node, page}) => page.events.map(one => ({...one, node})));

// A server keeps its abnormal events apart, so that routine ones do not displace them.
async function read_events(tier, table, is_notable) {
  const source = {nodes: tier.insightful, endpoint: 'eventz', list: 'events',
    lacks_others: lacks_nodes(tier, tier.readable)};
  const variants = [is_notable ? {limit: events_max} : {}, {abnormal: 1}];
  const [latest, abnormal] = await Promise.all(variants.map(more =>
    ask_for_table(table, {...source, parameters: () => ({auth: 1, ...more})})));
  // A server without that second list answers with the first one.
  const has_list = ({node}) => node.status?.configured_links;
  const all = [...rows_of(latest),
    ...rows_of(abnormal).filter(has_list).map(one => ({...one, is_abnormal: true}))];
  const rows = [...new Map(all.map(one => [key_of(one), one])).values()]
    .filter(one => !(one.login_refused && one.type === 'connection_opened'))
    .filter(one => !is_notable || !is_routine(one));
  return {rows, extent: latest.extent, gaps: new Set([...gaps_of(latest), ...abnormal.errors])};
}

export function events(root) {
  const table = new Table('Events', [
    by('time', text_column('Time', one => Date.parse(one.time), {is_time: true, show: date_time})),
    by('type', text_column('Event', one => describe(one)[0],
      {show: (text, one) => badge(text, describe(one)[1])})),
    node_column,
    text_column('Details', one => one.cid ? client_name(one) + about_client(one) : cause(one),
      {show: (text, one) => one.cid ? [client_link(one), about_client(one)] : text}),
    minor(user_column), minor(account_column),
  ], {empty: 'The nodes have kept no such event.', page: 50, is_served: true, key: key_of,
    tools: choice('Events to show', [['', 'All events'], ['notable', 'Without routine ones']],
      recall('show'), show => remember({show}))});
  const lacking = note();
  root.append(table.element, lacking);
  return async tier => {
    const {rows, extent, gaps} = await read_events(tier, table, recall('show') === 'notable');
    const of_nodes = tier.events.map(one => {
      const label = node_name(one.node);
      return {...one, node: tier.by_id.get(one.node_id) ?? {id: one.node_id, label, ref: label}};
    });
    // Times are equal to the millisecond quite often, and then the numbers give the order.
    const sign = table.is_descending ? -1 : 1;
    table.set([...of_nodes.filter(one => table.matches(one)), ...rows]
      .sort((left, right) => sign * (left.number - right.number)), extent);
    patch(lacking, coverage(tier, tier.insightful, gaps));
  };
}
