// The services of the tier and their instances, with the response times that their nodes measure.

import {coverage, gaps_of, lacks_nodes} from './coverage.js';
import {badge, h, note, patch} from './dom.js';
import {finding_items} from './findings.js';
import {count, duration, exact, peer_address, rate, span, sum} from './format.js';
import {node_name} from './names.js';
import {ask_for_table} from './served.js';
import {merged_services} from './service_list.js';
import {Table, by, minor, number_column, text_column} from './table.js';
import {Rates} from './tier.js';
import {account_column, client_link} from './traffic_tables.js';

const distinct = (list, value) => [...new Set(list.map(value))].filter(Boolean).sort().join(', ');
const milliseconds = ms => duration(1e6 * ms);
// Only an announced service reports its errors.
const errors_of = one => one.kind === 'nats' || one.kind === 'http' ? one.errors : undefined;

const silence_badge = ({is_answering, silent_ms}) =>
  is_answering === false && [' ', badge(`not answering for ${span(silent_ms)}`, 'bad')];

const services_table = () => new Table('Services', [
  text_column('Service', one => one.name, {field: 'name', show: (name, {instances}) => {
    const silent = instances.filter(each => each.is_answering === false).length;
    return [name, silent > 0 && [' ', badge(`${silent} not answering`, 'bad')]];
  }}),
  minor(by('kind', text_column('Kind', one => one.kind))), minor(account_column),
  minor(text_column('Versions', one => distinct(one.instances, each => each.version))),
  minor(by('subjects', text_column('Subjects', one => one.subjects.join(', ')))),
  minor(by('num_instances', number_column('Instances', one => one.instances.length, exact))),
  by('requests_per_sec', number_column('Rate', one => one.rate, rate)),
  minor(by('requests', number_column('Requests', one => one.requests, count))),
  minor(by('median_ms', number_column('Slowest median', one => one.median_ms, milliseconds))),
  by('unanswered', number_column('Unanswered', one => one.unanswered, count)),
  by('errors', number_column('Errors', errors_of, count)),
], {is_served: true, key: one => one.key,
  empty: 'No service is announced, and no client answers requests or is in a queue group.'});

const instances_table = () => new Table('Instances', [
  text_column('Service', one => one.name),
  text_column('Instance', one => one.id, {show: (id, one) => [id, silence_badge(one)]}),
  minor(text_column('Client', one => one.client, {show: (name, one) =>
    one.cid && one.server && client_link({node: one.server, cid: one.cid, name})})),
  minor(text_column('Node', one => one.server?.label ?? node_name(one.node))),
  minor(text_column('Address', one => one.http || (one.port && peer_address(one)))),
  minor(text_column('Version', one => one.version)),
  minor(number_column('Rate', one => one.rate, rate)),
  number_column('Median', one => one.median_ms, milliseconds),
  minor(number_column('p99', one => one.p99_ms, milliseconds)),
  minor(number_column('Requests', one => one.requests, count)),
  minor(number_column('Unanswered', one => one.unanswered, count)),
  number_column('Errors', errors_of, count),
], {key: one => one.key, empty: 'The services above have no instances.'});

// An instance that no node measures has only its own count, which the catalogue reads every few
// seconds. A service has the sum of its instances, so an instance that stops spoils no rate.
function with_rates(service, now, rates) {
  const instances = service.instances.map(one => ({...one,
    rate: one.rate ?? (one.requests === undefined ? undefined
      : rates.of(one.key, now, {requests: one.requests}, one.kind === 'queue' ? 500 : 5000)
        .requests)}));
  const has_rate = instances.some(one => one.rate !== undefined);
  return {...service, instances, rate: has_rate ? sum(instances, one => one.rate) : undefined};
}

export function services(root) {
  const attention = h('ul', {id: 'findings', class: 'findings'});
  const [list, instances, hint] = [services_table(), instances_table(), note()];
  const rates = new Rates();
  root.append(attention, list.element, instances.element, hint);
  return async tier => {
    const result = await ask_for_table(list, {nodes: tier.insightful, endpoint: 'servicez',
      list: 'services', lacks_others: lacks_nodes(tier, tier.readable)});
    const found = merged_services(result.answers).map(one => with_rates(one, tier.now, rates));
    rates.finish();
    list.set(found, result.extent);
    const {is_unknown, has_gaps, unloaded} = result.extent;
    instances.set(found.flatMap(one => one.instances),
      {is_unknown, has_gaps: has_gaps || unloaded > 0});
    patch(attention, finding_items(tier, 'active', ({kind}) => kind.startsWith('service_')));
    const pages = result.answers.map(one => one.page);
    patch(hint, pages.length > 0 && !pages.some(page => page.catalogue) &&
      'Start the server with --catalogue to list announced services. ',
    coverage(tier, tier.readable, [...gaps_of(result), ...result.answers.map(({node, page}) =>
      page.login_error && `${node.label}: the login of services fails: ${page.login_error}.`),
    tier.insightful.length < tier.readable.length &&
      'Only Wirebird nodes measure the response times of their clients.']));
  };
}
