// The tables of the traffic insight, which several views show.

import {h, link, with_bar} from './dom.js';
import {ago, byte_rate, count, peer_address, rate} from './format.js';
import {is_escaped_topic, topic_of} from './mqtt.js';
import {client_name} from './names.js';
import {Table, by, minor, number_column, text_column} from './table.js';

export const node_link = node => link(node.label, 'node', {id: node.ref});
export const account_link = name => name && link(name, 'account', {name});
export const subject_link = ({subject, account}) =>
  subject && link(subject, 'subject', {name: subject, account});
export const client_link = client =>
  link(client_name(client), 'connection', {node: client.node.id, cid: client.cid});

export const client_column = text_column('Client', client_name, {field: 'name',
  show: (_, row) => client_link(row), is_absent: row => !row.name && !row.mqtt_client});
export const node_column = text_column('Node', row => row.node.label,
  {is_node: true, show: (_, row) => node_link(row.node)});
export const account_column =
  text_column('Account', row => row.account, {field: 'account', show: account_link});
export const user_column = by('user', text_column('User', row => row.user));
export const address_column = by('address', text_column('Address', peer_address));
const subject_column = text_column('Subject', row => row.subject, {field: 'subject',
  show: (subject, row) => [subject_link(row),
    is_escaped_topic(subject) && h('small', {}, ` MQTT: ${topic_of(subject)}`)]});
// A server names a subject only if it has most of the publisher's messages.
const main_subject_column = text_column('Main subject', row => row.subject,
  {field: 'subject', show: (_, row) => subject_link(row)});
const bytes_column =
  by('bytes_per_sec', number_column('Data', row => row.bytes_per_sec, byte_rate));

// Each rate has a bar, which shows its share of the highest one.
class RateTable extends Table {
  constructor(title, columns_around, options) {
    const scale = {highest: 0};
    const rate_column = number_column('Messages', row => row.msgs_per_sec,
      value => with_bar(rate(value), value / scale.highest), {field: 'msgs_per_sec'});
    super(title, columns_around(rate_column), {sort: 'Messages', ...options});
    this.scale = scale;
  }

  set(rows, extent) {
    if (rows) this.scale.highest = Math.max(1, ...rows.map(row => row.msgs_per_sec));
    super.set(rows, extent);
  }
}

// Options are those of Table. With `is_brief`, the tables have fewer columns.
const unless_brief = (options, ...some) => options.is_brief ? [] : some;

export function clients_table(title, has_subject, options = {}) {
  const activity = has_subject ? 'publishing' : 'receiving messages';
  return new RateTable(title, rate_column => [
    client_column, node_column,
    ...has_subject ? [minor(main_subject_column)] : [],
    ...unless_brief(options, minor(account_column), minor(user_column), minor(address_column)),
    rate_column,
    minor(bytes_column),
  ], {empty: `No client of a Wirebird node is ${activity}.`, ...options});
}

// A client that has just published there.
const recent_publisher = ({sources: [source]}) =>
  source && {node: source.node, cid: source.cid, name: source.client};

const publisher_column = text_column('Recent publisher',
  row => recent_publisher(row) && client_name(recent_publisher(row)),
  {field: 'client', show: (name, row) => name && client_link(recent_publisher(row))});
const nodes_column = text_column('Published on',
  row => row.sources.map(one => one.node.label).join(', ') || 'elsewhere');
const age_column = number_column('Last seen', row => -row.age, (_, row) => ago(row.age),
  {field: 'last_seen'});

export function subjects_table(title, options = {}) {
  return new RateTable(title, rate_column => [
    subject_column,
    minor(account_column),
    ...unless_brief(options, minor(nodes_column), minor(publisher_column)),
    rate_column,
    bytes_column,
    ...unless_brief(options, minor(age_column)),
  ], {empty: 'No client of a Wirebird node has published lately.', ...options});
}

export function unmatched_table(title, options = {}) {
  return new RateTable(title, rate_column => [
    subject_column,
    ...unless_brief(options, minor(account_column), minor(nodes_column)),
    minor(publisher_column),
    rate_column,
    by('msgs', number_column('Total', row => row.msgs, count)),
    minor(age_column),
  ], {sort: 'Total', empty: 'No Wirebird node has seen such a message.', ...options});
}
