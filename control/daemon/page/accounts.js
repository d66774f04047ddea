// The accounts of the tier, and the traffic and rules of one.

import {coverage, lacks_nodes} from './coverage.js';
import {badge, card, facts, h, link, loading, note, patch} from './dom.js';
import {byte_rate, exact, rate, sum} from './format.js';
import {internal} from './internal.js';
import {ask, ask_each} from './requests.js';
import {traffic_tables} from './subjects.js';
import {Table, minor, number_column, text_column} from './table.js';
import {Rates, client_subscriptions} from './tier.js';
import {account_link} from './traffic_tables.js';

// The most that a search of another node returns.
const accounts_max = 2048;

// A message that crosses a link would count at both of its ends.
const of_clients = (direction, unit) =>
  direction[unit] - sum(['routes', 'gateways', 'leafs'], kind => direction[kind]?.[unit]);

// An account's counters also include the storage engine. Its clients cannot have more than all
// clients of the node, less the busy clients of other accounts.
function without_engine(measured, account, {status, traffic}) {
  if (!status?.engine || !traffic) return measured;
  return Object.fromEntries(Object.entries(measured).map(([key, value]) => {
    const [direction, unit] = key.split('_');
    const others = traffic[direction === 'in' ? 'publishers' : 'subscribers']
      .filter(one => one.account !== account);
    const rest = traffic.rates[key] - sum(others, one => one[`${unit}_per_sec`]);
    return [key, Math.min(value, Math.max(0, rest))];
  }));
}

// Older nats-servers do not say which part of an account's traffic came over links.
const is_mixed_with_links = (one, node, tier) => one.conns > 0 && !one.sent.routes &&
  (Boolean(node.cluster) || tier.links.some(each => each.from === node.id));

// Returns the accounts with the sums of all nodes. Only those sums can be sorted, so each node
// sends all accounts that match the `search`.
async function read_accounts(tier, rates, search) {
  const {answers, errors} =
    await ask_each(tier.readable, 'accstatz', {unused: 1, search, limit: search && accounts_max});
  const extent = {is_unknown: answers.length === 0,
    has_gaps: errors.length > 0 || lacks_nodes(tier, tier.readable),
    unloaded: Math.max(0,
      ...answers.map(({page}) => (page.selection?.matched ?? 0) - accounts_max))};
  const of_clients_only = await Promise.all(answers.map(({node}) =>
    !internal.is_shown && client_subscriptions(node)));
  const by_name = new Map();
  for (const [i, {node, page}] of answers.entries()) {
    if (!internal.is_shown && !of_clients_only[i])
      errors.push(`The subscriptions of ${node.label} include internal ones.`);
    if (page.account_statz?.some(one => is_mixed_with_links(one, node, tier)))
      errors.push(`${node.label} does not tell the traffic of clients from that of links, so the ` +
        'accounts with clients there have no rates.');
    for (const one of page.account_statz || []) {
      // Without clients, all traffic is that of links.
      const counted = (direction, unit) => one.conns > 0 ? of_clients(one[direction], unit) : 0;
      const measured = rates.of(`${node.id} ${one.acc}`, Date.parse(page.now), {
        in_msgs: counted('received', 'msgs'), in_bytes: counted('received', 'bytes'),
        out_msgs: counted('sent', 'msgs'), out_bytes: counted('sent', 'bytes')});
      if (of_clients_only[i]) one.num_subscriptions = of_clients_only[i].get(one.acc) || 0;
      by_name.set(one.acc, [...by_name.get(one.acc) || [],
        {...one, ...is_mixed_with_links(one, node, tier) ? {}
          : without_engine(measured, one.acc, node)}]);
    }
  }
  rates.finish();
  const keys = ['conns', 'leafnodes', 'num_subscriptions', 'slow_consumers', 'in_msgs', 'in_bytes',
    'out_msgs', 'out_bytes'];
  const total = (parts, key) =>
    parts.every(one => key in one) ? sum(parts, one => one[key]) : undefined;
  return {errors, extent, rows: [...by_name].map(([name, parts]) =>
    ({name, ...Object.fromEntries(keys.map(key => [key, total(parts, key)]))}))};
}

export function accounts(root) {
  const table = new Table('Accounts', [
    text_column('Account', one => one.name, {show: account_link}),
    number_column('Clients', one => one.conns, exact),
    minor(number_column('Leaf nodes', one => one.leafnodes, exact)),
    minor(number_column('Subscriptions', one => one.num_subscriptions, exact)),
    number_column('Published', one => one.in_msgs, rate),
    number_column('Delivered', one => one.out_msgs, rate),
    minor(number_column('Data in', one => one.in_bytes, byte_rate)),
    minor(number_column('Data out', one => one.out_bytes, byte_rate)),
    minor(number_column('Slow consumers', one => one.slow_consumers, exact)),
  ], {sort: 'Published'});
  const [lacking, rates] = [note(), new Rates()];
  root.append(table.element, lacking);
  return async tier => {
    const request = table.request_key;
    const {rows, errors, extent} = await read_accounts(tier, rates, table.request().search);
    table.set(rows, {...extent, request});
    patch(lacking, coverage(tier, tier.readable, errors));
  };
}

// The imports that every account has from the system account are left out.
function rules_of({exports = [], imports = [], mappings = {}}) {
  return [
    ...exports.map(one => ({kind: `${one.type} export`, subject: one.subject,
      other: (one.approved_accounts || []).join(', ') || 'any account'})),
    ...imports.filter(one => !one.subject.startsWith('$SYS.REQ.')).map(one => ({
      kind: `${one.type} import`, subject: one.subject, other: one.account,
      to: one.local_subject || one.to, is_invalid: one.invalid})),
    ...Object.entries(mappings).map(([subject, targets]) => ({kind: 'mapping', subject,
      to: targets.map(one => `${one.subject} (${one.weight} %)`).join(', ')})),
  ];
}

export function account(root, {name = ''}) {
  const [summary, lacking] = [h('div', {class: 'body'}, loading()), note()];
  const rules = new Table('Exports, imports and mappings', [
    text_column('Kind', one => one.kind,
      {show: (kind, one) => [kind, one.is_invalid && [' ', badge('invalid', 'bad')]]}),
    text_column('Subject', one => one.subject), text_column('Account', one => one.other),
    text_column('Local subject', one => one.to),
  ], {id: 'rules', empty: 'This server has none for the account.',
    key: one => `${one.kind} ${one.subject}`});
  root.append(card('Summary', link('All accounts', 'accounts'), summary), lacking);
  const update_traffic = traffic_tables(root, name);
  root.append(rules.element);
  const rates = new Rates();
  return async tier => {
    const [{rows, errors, extent}] =
      await Promise.all([read_accounts(tier, rates), update_traffic(tier)]);
    const one = rows.find(each => each.name === name);
    const absence = extent.has_gaps ? 'No node that has answered' : 'No node';
    patch(lacking, errors.join(' '));
    patch(summary, !one ? note(`${absence} has this account.`) : facts([
      ['Account', name], ['Clients', link(exact(one.conns), 'connections', {account: name})],
      ['Subscriptions', exact(one.num_subscriptions)],
      ['Published', `${rate(one.in_msgs)}, ${byte_rate(one.in_bytes)}`],
      ['Delivered', `${rate(one.out_msgs)}, ${byte_rate(one.out_bytes)}`],
      ['JetStream', tier.nodes.some(node => node.jetstream) &&
        link('Streams', 'streams', {account: name})],
      ['Slow consumers', exact(one.slow_consumers)]]));
    const page = await ask(tier.self, 'accountz', {acc: name}).catch(error => {
      if (error.message.endsWith('does not exist')) return {};
      throw error;
    });
    rules.set(rules_of(page.account_detail || {}));
  };
}
