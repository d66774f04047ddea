// What has happened to the nodes of the tier and to their clients.

import {address, badge, choice, link, note, patch} from './dom.js';
import {coverage} from './findings.js';
import {date_time, peer_address} from './format.js';
import {client_name, node_name} from './names.js';
import {Table, minor, text_column} from './table.js';
import {ask_each} from './tier.js';
import {account_column, client_link} from './traffic_tables.js';

const types = {
  node_joined: ['node joined', 'good'], node_back: ['node is back', 'good'],
  node_leaving: ['node is leaving', 'warn'], node_left: ['node left', ''],
  node_silent: ['node is silent', 'bad'], node_lost: ['node lost', 'bad'],
  connection_opened: ['connected', ''], connection_closed: ['disconnected', ''],
  slow_consumer: ['slow consumer', 'warn'], config_applied: ['configuration reloaded', 'good'],
  publishers_stalled: ['stalls publishers', 'warn'], resync: ['events are missing', 'warn'],
};
const describe = type => types[type] || [type, ''];
const is_routine = one => one.type.startsWith('connection_');
const cause = one => one.reason || one.changes || (one.lost && `${one.lost} or more`);
const about_client = one => ` from ${peer_address(one)}${cause(one) ? `: ${cause(one)}` : ''}`;

export function events(root, {show = 'all'}) {
  const table = new Table('Events', [
    text_column('Time', one => Date.parse(one.time), {is_time: true, show: date_time}),
    text_column('Event', one => describe(one.type)[0],
      {show: (text, one) => badge(text, describe(one.type)[1])}),
    text_column('Node', one => one.node.label,
      {show: (label, one) => link(label, 'node', {id: one.node.id})}),
    text_column('Details', one => one.cid ? client_name(one) + about_client(one) : cause(one),
      {show: (text, one) => one.cid ? [client_link(one), about_client(one)] : text}),
    minor(text_column('User', one => one.user)), minor(account_column),
  ], {empty: 'Nothing has happened yet.', page: 50,
    tools: choice('Events to show', [['all', 'All events'], ['notable', 'Without connects']], show,
      value => { location.hash = address('events', {show: value}); })});
  const lacking = note();
  root.append(table.element, lacking);
  return async tier => {
    const {answers, errors} =
      await ask_each(tier.insightful, 'eventz', {auth: 1, limit: show === 'all' ? 200 : 1024});
    table.set([
      ...tier.events.map(one => ({...one, node: {id: one.node_id, label: node_name(one.node)}})),
      ...answers.flatMap(({node, page}) => page.events.map(one => ({...one, node}))),
    ].filter(one => show === 'all' || !is_routine(one)).reverse());
    patch(lacking, coverage(tier, tier.insightful, errors));
  };
}
