// What the dashboard calls servers and clients, also those that have no name.

import {host_port} from './format.js';

// A server without a name goes by its id, and a user without one by its key. Both have 56 letters.
export const is_key = text => /^[NU][A-Z2-7]{55}$/.test(text);
const shortened = text => is_key(text) ? `${text.slice(0, 8)}…` : text;

let addresses = new Map();  // of the servers without a name, by id

// Returns nothing for a server with a name.
export const address_of = ({name, host, port, is_self}) => is_key(name) && port && (host || is_self)
  ? host_port(host || location.hostname, port) : undefined;

// `nodes`: those of /tierz. A shared address, as after a restart, gets a part of the id.
export function learn_addresses(nodes) {
  const known = nodes.filter(address_of).map(node => [node.id, address_of(node)]);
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

export const is_literal = subject =>
  /^\S+$/.test(subject) && subject.split('.').every(token => !['', '*', '>'].includes(token));

// The traffic insight keeps only the front of a long subject, and marks that with three dots.
export const is_cut = subject => subject.endsWith('...');
