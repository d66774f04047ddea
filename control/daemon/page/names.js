// What the dashboard calls servers and clients, also those that have no name.

import {host_port} from './format.js';

// A server without a name goes by its id, and a user without one by its key. Both have 56 letters.
export const is_key = text => /^[NU][A-Z2-7]{55}$/.test(text);
const shortened = text => is_key(text) ? `${text.slice(0, 8)}…` : text;

let addresses = new Map();  // of the servers without a name, by id

// `nodes`: those of /tierz. A shared address, as after a restart, gets a part of the id.
export function learn_addresses(nodes) {
  const known = nodes.filter(node => is_key(node.name) && node.port && (node.host || node.is_self))
    .map(({id, host, port}) => [id, host_port(host || location.hostname, port)]);
  const is_shared = address => known.filter(([, other]) => other === address).length > 1;
  addresses = new Map(known.map(([id, address]) =>
    [id, is_shared(address) ? `${address} (${shortened(id)})` : address]));
}

export const node_name = name => addresses.get(name) ?? shortened(name);

// Some lists have only the id of a client. The node's lists of busy clients may know more.
export function client_name(client) {
  const {publishers = [], subscribers = []} = client.node?.traffic || {};
  const busy = [...publishers, ...subscribers].find(one => one.cid === client.cid);
  const [name, user] = [client.name || client.mqtt_client || busy?.name, client.user || busy?.user];
  if (name) return name;
  const has_user = user && user !== '[REDACTED]';  // which stands for a token
  return has_user ? `${shortened(user)} (client ${client.cid})` : `client ${client.cid}`;
}
