// The network of a node: its NICs, routes and neighbours, and the clients that lose packets.

import {extent_of} from './coverage.js';
import {badge, card, columns, facts, h, note, patch} from './dom.js';
import {ago, exact, percent} from './format.js';
import {ask} from './requests.js';
import {Table, by, minor, number_column, text_column} from './table.js';
import {address_column, client_column} from './traffic_tables.js';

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
    by('ip', text_column('Address', one => one.ip)),
    by('mac', text_column('MAC address', one => one.mac)),
    by('state', text_column('State', one => one.state, {show: state_badge})),
    minor(by('since', number_column('Updated', one => -one.age,
      (_, {age}) => Number.isFinite(age) && ago(age)))),
    device_column,
  ], {page: 10, is_served: true, empty: 'No neighbour is known.'});
}

function losses_table() {
  const share = value => value > 0 && percent(value);
  return new Table('Clients with packet loss', [
    client_column, minor(address_column),
    by('behind_gap_percent',
      number_column('Incoming, behind a gap', one => one.behind_gap_percent, share)),
    by('retransmitted_percent',
      number_column('Outgoing, retransmitted', one => one.retransmitted_percent, share)),
  ], {page: 10, is_served: true, empty: 'No client keeps losing packets.'});
}

// Resolves to the answer of /netz with the rows of a table.
async function read_list(node, table, list, rows_of) {
  const request = table.request_key;
  const page = await ask(node, 'netz', {list, ...table.request()});
  table.set(rows_of(page),
    {...extent_of({answers: [{node, page}], errors: []}, rows_of, false), request});
  return page;
}

const of_devices = (page, list) =>
  page.devices.flatMap(device => device[list].map(one => ({...one, device: device.name})));

// Returns a part of the node view, and the function that updates it.
export function network_details() {
  const [routes, neighbours, losses] = [routes_table(), neighbours_table(), losses_table()];
  const devices = h('div', {class: 'body'});
  const tables = columns(routes.element, neighbours.element);
  const element = h('div', {class: 'stack', hidden: true},
    card('Network', null, devices), tables, losses.element);
  let [next_time, read_for] = [0, ''];
  const update = async node => {
    // A nats-server has neither this key nor /netz.
    element.hidden = !node?.status?.lossy_clients;
    const wanted = neighbours.request_key + losses.request_key;
    if (element.hidden || (Date.now() < next_time && wanted === read_for)) return;
    const [page] = await Promise.all([
      read_list(node, neighbours, 'neighbours', answer => of_devices(answer, 'neighbours')
        .map(one => ({...one, age: Date.parse(answer.now) - Date.parse(one.since)}))),
      read_list(node, losses, 'lossy_clients',
        answer => answer.lossy_clients.map(one => ({...one, node})))]);
    [next_time, read_for] = [Date.now() + interval_for(page), wanted];
    const cut = page.devices.filter(one => one.routes.length < one.total_routes);
    tables.hidden = page.devices.length === 0;
    patch(devices, page.devices.map(one => device_facts(one, page)),
      cut.map(one => note(`${one.name}: the server reports ${exact(one.routes.length)} of `,
        `${exact(one.total_routes)} routes.`)), tables.hidden &&
        note('This node uses kernel sockets, so the commands ip and ss show its network.'));
    routes.set(of_devices(page, 'routes'), {has_gaps: cut.length > 0});
  };
  return {element, update};
}
