// The accounts of the tier, and the traffic and rules of one.

import {badge, card, facts, h, link, note, patch} from './dom.js';
import {coverage} from './findings.js';
import {byte_rate, exact, rate, sum} from './format.js';
import {internal} from './internal.js';
import {traffic_tables} from './subjects.js';
import {Table, minor, number_column, text_column} from './table.js';
import {Rates, ask, ask_each, client_subscriptions} from './tier.js';
import {account_link} from './traffic_tables.js';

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

// Returns the accounts with the sums of all nodes.
async function read_accounts(tier, rates) {
  const {answers, errors} = await ask_each(tier.readable, 'accstatz', {unused: 1});
  const of_clients_only = await Promise.all(answers.map(({node}) =>
    !internal.is_shown && client_subscriptions(node)));
  const by_name = new Map();
  for (const [i, {node, page}] of answers.entries()) {
    if (!internal.is_shown && !of_clients_only[i])
      errors.push(`The subscriptions of ${node.label} include internal ones.`);
    for (const one of page.account_statz || []) {
      // Older nats-servers do not say which part came over links. Without clients it is all.
      const counted = (direction, unit) => one.conns > 0 ? of_clients(one[direction], unit) : 0;
      const measured = rates.of(`${node.id} ${one.acc}`, Date.parse(page.now), {
        in_msgs: counted('received', 'msgs'), in_bytes: counted('received', 'bytes'),
        out_msgs: counted('sent', 'msgs'), out_bytes: counted('sent', 'bytes')});
      if (of_clients_only[i]) one.num_subscriptions = of_clients_only[i].get(one.acc) || 0;
      by_name.set(one.acc, [...by_name.get(one.acc) || [],
        {...one, ...without_engine(measured, one.acc, node)}]);
    }
  }
  rates.finish();
  const keys = ['conns', 'leafnodes', 'num_subscriptions', 'slow_consumers', 'in_msgs', 'in_bytes',
    'out_msgs', 'out_bytes'];
  const total = (parts, key) =>
    parts.some(one => key in one) ? sum(parts, one => one[key]) : undefined;
  return {errors, rows: [...by_name].map(([name, parts]) =>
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
    const {rows, errors} = await read_accounts(tier, rates);
    table.set(rows);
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
  const summary = h('div', {class: 'body'});
  const rules = new Table('Exports, imports and mappings', [
    text_column('Kind', one => one.kind,
      {show: (kind, one) => [kind, one.is_invalid && [' ', badge('invalid', 'bad')]]}),
    text_column('Subject', one => one.subject), text_column('Account', one => one.other),
    text_column('Local subject', one => one.to),
  ], {empty: 'This server has none for the account.'});
  root.append(card('Summary', link('All accounts', 'accounts'), summary));
  const update_traffic = traffic_tables(root, one => one.account === name);
  root.append(rules.element);
  const rates = new Rates();
  return async tier => {
    update_traffic(tier);
    const one = (await read_accounts(tier, rates)).rows.find(each => each.name === name);
    patch(summary, !one ? note('No node has this account.') : facts([
      ['Account', name], ['Clients', link(exact(one.conns), 'connections', {account: name})],
      ['Subscriptions', exact(one.num_subscriptions)],
      ['Published', `${rate(one.in_msgs)}, ${byte_rate(one.in_bytes)}`],
      ['Delivered', `${rate(one.out_msgs)}, ${byte_rate(one.out_bytes)}`],
      ['JetStream', tier.nodes.some(node => node.jetstream) &&
        link('Streams', 'streams', {account: name})],
      ['Slow consumers', exact(one.slow_consumers)]]));
    const page = await ask(tier.self, 'accountz', {acc: name}).catch(() => ({}));
    rules.set(rules_of(page.account_detail || {}));
  };
}
