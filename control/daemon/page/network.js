// The network of a node: its NICs, routes and neighbours, and the clients that lose packets.

import {badge, card, columns, facts, h, link, note, patch} from './dom.js';
import {ago, exact, peer_address, percent, plural, span} from './format.js';
import {client_name} from './names.js';
import {Table, minor, number_column, text_column} from './table.js';
import {ask} from './tier.js';
import {client_link, node_link} from './traffic_tables.js';

const clients_named_max = 3;
// A node has to copy and sort its whole neighbour table for each answer.
const interval_for = page => page.devices.some(one => one.total_neighbours > 256) ? 10_000 : 0;

// Returns the node's report on a client with packet loss, if there is one.
export const loss_of = (node, cid) => node.status?.lossy_clients?.find(one => one.cid === cid);

// The two directions of such a report, as parts of a sentence.
export const loss_text = ({behind_gap_percent, retransmitted_percent}) => [
  behind_gap_percent > 0 && `${percent(behind_gap_percent)} of its data arrives behind a gap`,
  retransmitted_percent > 0 &&
    `${percent(retransmitted_percent)} of the data for it is retransmitted`,
].filter(Boolean).join(', and ');

// For the overview: each finding has a tone and its content.
export function network_findings(node, now) {
  const {silent_gateways = [], unjoined_links = [], lossy_clients = [], total_lossy_clients = 0} =
    node.status || {};
  const more = total_lossy_clients - clients_named_max;
  return [
    ...silent_gateways.map(one => ({tone: 'bad', content: [`Gateway ${one.ip} of `, node_link(node),
      ` has not answered on ${one.device} for ${span(now - Date.parse(one.since))}.`]})),
    ...unjoined_links.map(name => ({tone: 'warn', content: [`NIC ${name} of `, node_link(node),
      ' has a link but has not joined its bond.']})),
    ...lossy_clients.slice(0, clients_named_max).map(one => ({tone: 'warn', content: [
      client_link({...one, node}), ` (${one.ip}) on `, node_link(node),
      ` loses packets: ${loss_text(one)}.`]})),
    ...more > 0 ? [{tone: 'warn', content: [
      link(plural(more, 'more client'), 'node', {id: node.id}),
      ` with packet loss on ${node.label}.`]}] : [],
  ];
}

const tones = {reachable: 'good', unreachable: 'bad', resolving: 'warn', probing: 'warn'};
const state_badge = state => badge(state, tones[state]);
const lines = list => list.length > 0 && list.map(one => h('div', {}, one));
const device_column = minor(text_column('Device', one => one.device));

function link_line({name, up, unjoined, speed_mbps}, device) {
  const state = !up ? badge('down', 'bad')
    : unjoined ? badge('up, not in the bond', 'warn') : badge('up', 'good');
  return [name !== device.name && `${name} `, state,
    up && speed_mbps && ` ${exact(speed_mbps)} Mbit/s`];
}

function device_facts(device, page) {
  // The members of a bond have names of their own.
  const is_member = one => !page.devices.some(each => each.name === one.name);
  const own = page.links.filter(one => one.name === device.name);
  return facts([
    ['Device', device.name],
    ['Link', lines((own.length > 0 ? own : page.links.filter(is_member))
      .map(one => link_line(one, device)))],
    ['MAC address', device.mac], ['MTU', exact(device.mtu)],
    ['Addresses', lines(device.addresses.map(({address, kind}) =>
      kind === 'own' ? address : `${address} (${kind})`))],
    ['Gateways', lines(device.gateways.map(one => [`${one.ip} `, state_badge(one.state)]))],
    ['Half-open connections', exact(device.half_open)], ['TIME_WAIT', exact(device.time_wait)],
  ]);
}

function routes_table() {
  return new Table('IP routes', [
    text_column('Network', one => one.network),
    text_column('Next hop', one => one.unreachable ? 'unreachable' : one.gateway || 'on the link'),
    text_column('Origin', one => one.origin), device_column,
  ], {page: 10});
}

function neighbours_table() {
  return new Table('Neighbours', [
    text_column('Address', one => one.ip), text_column('MAC address', one => one.mac),
    text_column('State', one => one.state, {show: state_badge}),
    minor(number_column('Updated', one => one.age, age => Number.isFinite(age) && ago(age))),
    device_column,
  ], {page: 10, empty: 'No neighbour is known.'});
}

function losses_table() {
  const share = value => value > 0 && percent(value);
  return new Table('Clients with packet loss', [
    text_column('Client', client_name, {show: (_, one) => client_link(one)}),
    minor(text_column('Address', peer_address)),
    number_column('Incoming, behind a gap', one => one.behind_gap_percent, share),
    number_column('Outgoing, retransmitted', one => one.retransmitted_percent, share),
  ], {page: 10, empty: 'No client keeps losing packets.'});
}

// Returns a part of the node view, and the function that updates it.
export function network_details() {
  const [routes, neighbours, losses] = [routes_table(), neighbours_table(), losses_table()];
  const devices = h('div', {class: 'body'});
  const tables = columns(routes.element, neighbours.element);
  const element = h('div', {class: 'stack', hidden: true},
    card('Network', null, devices), tables, losses.element);
  let next_time = 0;
  const update = async node => {
    // A nats-server has neither this key nor /netz.
    element.hidden = !node?.status?.lossy_clients;
    if (element.hidden || Date.now() < next_time) return;
    const page = await ask(node, 'netz');
    next_time = Date.now() + interval_for(page);
    const rows = list =>
      page.devices.flatMap(device => device[list].map(one => ({...one, device: device.name})));
    const cut = list => page.devices.filter(one => one[list].length < one[`total_${list}`])
      .map(one => note(`${one.name}: ${exact(one[list].length)} of `,
        `${exact(one[`total_${list}`])} ${list} are loaded.`));
    tables.hidden = page.devices.length === 0;
    patch(devices, page.devices.map(one => device_facts(one, page)), cut('routes'),
      cut('neighbours'), tables.hidden &&
        note('This node uses kernel sockets, so the commands ip and ss show its network.'));
    routes.set(rows('routes'));
    neighbours.set(rows('neighbours').map(one =>
      ({...one, age: Date.parse(page.now) - Date.parse(one.since)})));
    losses.set(page.lossy_clients.map(one => ({...one, node})));
  };
  return {element, update};
}
