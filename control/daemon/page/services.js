// The services of the cluster and their instances, from this server's /servicez.

import {note, patch} from './dom.js';
import {count, duration, exact, node_name, rate} from './format.js';
import {Table, minor, number_column, text_column} from './table.js';
import {Rates, ask} from './tier.js';
import {account_column} from './traffic_tables.js';

const distinct = (list, value) => [...new Set(list.map(value))].filter(Boolean).sort().join(', ');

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
    // The catalogue asks the instances for their counts only every few seconds.
    list.set(page.services.map(one => ({...one, rate: rates.of(
      `${one.name} ${one.kind} ${one.account}`, Date.parse(page.now), {requests: one.requests},
      one.kind === 'queue' ? 500 : 5000).requests})));
    rates.finish();
    instances.set(page.services.flatMap(({name, kind, instances: all}) =>
      all.map(one => ({...one, name, kind}))));
    patch(hint, !page.catalogue &&
      'Only queue groups are listed. Start the server with --catalogue for announced services.');
  };
}
