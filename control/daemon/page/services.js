// The services of the cluster and their instances, from /servicez.

import {note, patch} from './dom.js';
import {count, duration, exact, rate, sum} from './format.js';
import {node_name} from './names.js';
import {Table, minor, number_column, text_column} from './table.js';
import {Rates, ask, ask_each} from './tier.js';
import {account_column} from './traffic_tables.js';

const distinct = (list, value) => [...new Set(list.map(value))].filter(Boolean).sort().join(', ');

// A node knows that a queue group has members behind a link, but only their node counts for them.
const is_remote = instance => instance.id.startsWith('rid-');
const service_key = one => `${one.name} ${one.kind} ${one.account}`;

// Replaces each remote instance by the members that its node lists, or else drops its count.
async function with_remote_members(tier, all) {
  const names = new Set(all.filter(one => one.kind === 'queue')
    .flatMap(one => one.instances.filter(is_remote).map(each => each.node)));
  const {answers} = await ask_each(
    tier.insightful.filter(node => names.has(node.name)), 'servicez', {kind: 'queue'});
  const members = new Map(answers.flatMap(({node, page}) => (page.services || []).map(one =>
    [`${node.name} ${service_key(one)}`, one.instances.filter(each => !is_remote(each))])));
  return all.map(one => {
    if (one.kind !== 'queue') return one;
    const instances = one.instances.flatMap(each => {
      if (!is_remote(each)) return each;
      const found = members.get(`${each.node} ${service_key(one)}`);
      if (found?.length) return found;
      return {...each, requests: undefined};
    });
    // Several groups on one subject lead to the same members.
    const unique = [...new Set(instances)];
    const counted = unique.filter(each => each.requests !== undefined);
    return {...one, instances: unique, num_instances: unique.length, counted: counted.length,
      requests: counted.length > 0 ? sum(counted, each => each.requests) : undefined};
  });
}

export function services(root) {
  const errors =
    number_column('Errors', one => one.kind === 'queue' ? undefined : one.errors, count);
  const list = new Table('Services', [
    text_column('Service', one => one.name), minor(text_column('Kind', one => one.kind)),
    minor(account_column),
    minor(text_column('Versions', one => distinct(one.instances, each => each.version))),
    minor(text_column('Subjects', one => one.subjects.join(', '))),
    number_column('Instances', one => one.num_instances, exact),
    number_column('Rate', one => one.rate, rate),
    minor(number_column('Requests', one => one.requests, count)), errors,
  ], {empty: 'No service is announced, and no client is in a queue group.'});
  const instances = new Table('Instances', [
    text_column('Service', one => one.name), text_column('Instance', one => one.id),
    minor(text_column('Version', one => one.version)),
    text_column('Node', one => node_name(one.node)), minor(text_column('HTTP', one => one.http)),
    minor(number_column('Round trip', one => 1e6 * one.rtt_ms, duration)),
    number_column('Requests', one => one.requests, count), minor(errors),
  ], {empty: 'No instances.'});
  const [hint, rates] = [note(), new Rates()];
  root.append(list.element, instances.element, hint);
  return async tier => {
    const page = await ask(tier.self, 'servicez');
    const found = await with_remote_members(tier, page.services);
    // The catalogue asks the instances for their counts only every few seconds.
    list.set(found.map(one => ({...one, rate: rates.of(
      `${service_key(one)} ${one.counted}`, Date.parse(page.now), {requests: one.requests},
      one.kind === 'queue' ? 500 : 5000).requests})));
    rates.finish();
    instances.set(found.flatMap(({name, kind, instances: all}) =>
      all.map(one => ({...one, name, kind}))));
    patch(hint, !page.catalogue &&
      'Only queue groups are listed. Start the server with --catalogue for announced services.');
  };
}
