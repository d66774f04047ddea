// The busiest subjects and clients, and the subscriptions that match one subject.

import {card, facts, h, link, note, patch} from './dom.js';
import {coverage} from './findings.js';
import {ago, byte_rate, rate} from './format.js';
import {Storage, stream_link} from './storage.js';
import {ask_each} from './tier.js';
import {account_link, client_link, clients_table, node_link, subjects_table, unmatched_table}
  from './traffic_tables.js';
import {no_subscriber, tree} from './tree.js';

// Adds the four tables of the insight. Returns their update, which shows the `wanted` rows.
export function traffic_tables(root, wanted = () => true) {
  const page = {page: 10};
  const tables = {
    subjects: subjects_table('Busiest subjects', page),
    no_subscriber: unmatched_table('Subjects without a subscriber', page),
    publishers: clients_table('Busiest publishers', true, page),
    subscribers: clients_table('Busiest subscribers', false, page),
  };
  const lacking = note();
  root.append(...Object.values(tables).map(table => table.element), lacking);
  return tier => {
    for (const list of ['subjects', 'no_subscriber'])
      tables[list].set(tier.subjects(list).filter(wanted));
    for (const list of ['publishers', 'subscribers'])
      tables[list].set(tier.clients(list).filter(wanted));
    patch(lacking, 'Under load, the rates of subjects are estimated from samples. ',
      coverage(tier, tier.insightful));
  };
}

export const subjects = root => traffic_tables(root);

export const is_literal = subject =>
  /^\S+$/.test(subject) && subject.split('.').every(token => !['', '*', '>'].includes(token));

// Wirebird also lists the interest of its routes, whose sid has blanks.
function subscribers_on({node, page}) {
  const children = (page?.subscriptions_list || []).filter(one => !one.sid.includes(' '))
    .map(one => ({kind: one.qgroup ? `queue group ${one.qgroup}` : 'subscriber', tone: 'good',
      name: client_link({node, cid: one.cid}),
      detail: `${one.subject} in ${one.account || '$G'}`}));
  return children.length > 0 ? [{kind: 'node', name: node_link(node), children}] : [];
}

function matches(pattern, name) {
  const [wanted, tokens] = [pattern.split('.'), name.split('.')];
  const fits = wanted.at(-1) === '>' ? tokens.length >= wanted.length
    : tokens.length === wanted.length;
  return fits && wanted.every((token, i) => ['*', '>', tokens[i]].includes(token));
}

// /streamz ends a long list of subjects with an ellipsis.
function streams_of(storage, name) {
  const found = storage.streams.flatMap(row => (row.subjects || [])
    .filter(pattern => matches(pattern, name))
    .map(pattern => ({kind: 'stream', tone: 'good', name: stream_link(row),
      detail: `${pattern} in ${row.account}`})));
  if (found.length > 0) return found;
  return storage.streams.filter(row => row.subjects?.includes('…')).map(row =>
    ({kind: 'possible stream', name: stream_link(row), detail: 'It has unlisted subjects.'}));
}

async function matching_subscriptions(tier, storage, name, account) {
  if (!is_literal(name)) return note('This name stands for several subjects.');
  const {answers, errors} =
    await ask_each(tier.readable, 'subsz', {subs: 1, test: name, acc: account, limit: 1000});
  await storage.update(tier);
  const children = [...streams_of(storage, name), ...answers.flatMap(subscribers_on)];
  if (children.length === 0 && !storage.is_loading) children.push(no_subscriber);
  return [tree({kind: 'subject', name, children}),
    note('Mappings, imports and permissions are not applied here; a trace applies them. ',
      coverage(tier, tier.readable, [...errors, ...storage.gaps]))];
}

export function subject(root, {name = '', account = ''}) {
  const [summary, drawing] = [h('div', {class: 'body'}), h('div', {class: 'body'})];
  const publishers = clients_table('Publishers that mostly use it', false,
    {empty: 'None of the busiest publishers mostly uses this subject.'});
  const storage = new Storage({acc: account, limit: 2000});
  const is_this = one => one.subject === name && (!account || one.account === account);
  root.append(card('Summary', link('All subjects', 'subjects'), summary),
    card('Matching subscriptions', link('Trace it', 'trace', {subject: name}), drawing),
    publishers.element);
  return async tier => {
    const [busy, unmatched] = ['subjects', 'no_subscriber'].map(list =>
      tier.subjects(list, () => false).find(is_this));
    const seen = busy || unmatched;
    patch(summary, facts([['Subject', name], ['Account', account_link(account)],
      ['Messages', seen && rate(seen.msgs_per_sec)],
      ['Data', seen && byte_rate(seen.bytes_per_sec)],
      ['Last seen', seen && ago(seen.age)],
      ['Last without a subscriber', unmatched && ago(unmatched.age)]]));
    publishers.set(tier.clients('publishers').filter(is_this));
    patch(drawing, await matching_subscriptions(tier, storage, name, account));
  };
}
