#!/usr/bin/env python3
"""Findings about publishers, subscribers and the instances of a service."""

import contextlib
import threading
import time

from tests import harness
from tests.control.findings.reading import CRITICAL, WARNING, check, command, wait_for_kind
from tests.control.insight.stage import Steady, wait_for_page
from tests.harness import expect, nodes, wait_for
from tests.links.burst import read_burst, start_burst


def single(more=''):
    return nodes.Node(nodes.BINARY, 'n1', more, cluster=None, workers=1)


def test_a_slow_consumer_is_found_after_many_routine_closes():
    server = single('max_pending: 2MB, max_publisher_wait: "200ms", max_closed_clients: 50')
    slow = server.client(name='billing').subscribe('burst', 1)
    start_burst(server.client(), 15).join()
    server.wait_for_line('Slow Consumer Detected')
    wait_for('the metric', lambda: server.samples('findings', '"slow_consumer"') == [1])
    for _ in range(540):
        server.client().close()
    wait_for_page(server, '/eventz?limit=2000', lambda page: page['total'] > 1080 and all(
        each.get('cid') != slow.cid for each in page['events']))
    found = wait_for_kind(server, 'slow_consumer')
    assert found['text'].startswith('billing (127.0.0.1) on n1 was closed as a slow'), found
    expect(found['subject']['cid'], slow.cid)
    for query in f'cid={slow.cid}', 'abnormal=1', 'sort=cid&limit=1':
        rows = server.json_of('/connz?state=closed&' + query)['connections']
        expect([each['name'] for each in rows], ['billing'])
    expect(server.json_of('/connz?state=closed')['total'], 50)
    events = server.json_of('/eventz?abnormal=1')['events']
    expect({(each['type'], each['cid']) for each in events} - {('publishers_stalled', slow.cid)},
           {('slow_consumer', slow.cid), ('connection_closed', slow.cid)})


def test_top_names_a_reader_that_stalls_its_publisher():
    server = single('max_pending: 2MB, write_deadline: "10m"')
    tap = server.client(name='tap\x1b[2J').subscribe('burst', 1)
    start_burst(server.client(), 30)
    wait_for_kind(server, 'publishers_stalled')
    assert 'tap?[2J on n1 reads slowly' in command('top', server, '--count', 1)
    expect(read_burst(tap, 30), 1)


def test_a_flood_on_several_subjects_is_a_finding():
    server = single()
    Steady(server, 'screen', subscribe=['feed.*'])
    Steady(server, 'feed', [f'feed.{number}' for number in range(50)], each=8)
    found = wait_for_kind(server, 'flood')
    assert found['text'].startswith('feed on n1 publishes'), found
    wait_for('the metric', lambda: server.samples('findings', '"flood"') == [1])


def test_the_misspelt_subject_of_a_job_that_has_ended_stays_listed():
    server = single('authorization { users: [{user: u, password: u, '
                    'permissions: {publish: {deny: secret}}}] }')
    job, other = server.client('u', name='import-job'), server.client('u')
    for _ in range(50):
        job.publish('ordres.new')
    job.publish('secret')
    job.flush().close()
    for number in range(20):
        other.publish(f'rare.{number}')
    wait_for_page(server, '/findingz', lambda page: page['omitted'] == {'no_subscriber': 11})
    text = check(server, code=WARNING)
    for wanted in ('ordres.new find no subscriber on n1: 50 so far, the last from import-job.',
                   'There are 11 more of this kind.', 'secret are refused by permissions'):
        assert wanted in text, text


class Instance:
    """A member of a queue group that answers after `delay` seconds, or not at all for None."""

    def __init__(self, server, name, delay):
        self.delay, self.client = delay, server.client(name=name).subscribe('price.quote q')
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        with contextlib.suppress(harness.Failure, OSError, ValueError):
            while request := self.client.take():
                if (delay := self.delay) is not None:
                    time.sleep(delay)
                    self.client.publish(request.reply, 'ok')


def test_a_slow_instance_on_another_node_and_a_silent_one_are_named():
    first, second = harness.cluster([nodes.BINARY] * 2, workers=1)
    Instance(first, 'fast', 0)
    slow = Instance(second, 'pricing-2', 0.6)
    callers = [each.client() for each in (first, second)]
    for each in callers:
        each.subscribe('_INBOX.caller')

    def is_named(kind):
        """Each caller's requests go to the instance on its own node, or to either one."""
        for each in callers:
            each.publish('price.quote', reply='_INBOX.caller')
        return next((each for each in first.json_of('/findingz')['findings']
                     if each['kind'] == kind and each['subject']['client'] == 'pricing-2'), None)
    found = wait_for('the slow instance', lambda: is_named('service_slow'), pause=0.7)
    assert found['text'].startswith('pricing-2 (127.0.0.1) on c2 answers requests to price.quote')
    expect(found['subject']['cid'], slow.client.cid)
    slow.delay = None
    wait_for('the silent instance', lambda: is_named('service_silent'), 2 * harness.PATIENCE, 0.7)
    assert 'has stopped answering requests to price.quote' in check(first, code=CRITICAL)
    wait_for('the metric', lambda: second.samples('findings', 'service_silent') == [1])


if __name__ == '__main__':
    harness.main(globals())
