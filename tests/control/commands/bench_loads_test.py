#!/usr/bin/env python3
"""What the loads of `wirebird bench` can send, and their two sides in separate processes."""

import base64
import csv
import json
import pathlib
import signal

from tests.control.commands.bench_jetstream_faults_test import SIZE, Tamperer, alter, drop
from tests.control.commands.bench_jetstream_test import storing, streams_of, three_nodes
from tests.control.commands.bench_test import bench, url_of
from tests.control.commands.invoking import DONE, FAILED, file_with, finish, start
from tests.harness import WIREBIRD, Server, expect, folder, main, newest, on_both

HEADERS = '--header', 'Trace:a b', '-H', 'Kind: x'
ORDER = '{"order": 4711, "items": ["tea", "milk"], "note": "' + 'n' * 50 + '"}'


def test_requests_go_at_a_fixed_rate_or_are_labelled_as_service_time():
    words = 'request', '-s', url_of(Server()), '--requesters', 3, '--count', 100
    for threads in 1, 5:
        report = bench(*words, '--rate', 500, '--threads', threads, '--drain', 60)
        expect((report['measured_requests'], report['latency_kind']), (100, 'from the due time'))
        assert report['measured_seconds'] > 0.15, report
    expect(bench(*words)['latency_kind'], 'service time')


@on_both
def test_headers_and_the_payload_of_a_file_reach_the_subscribers(binary):
    server = storing(binary)
    words = '-s', url_of(server), *HEADERS, '--count', 20
    for subject, *mode in (('bench.*', 'throughput', '--subjects', 12, '--in-turn'),
                           ('bench', 'latency', '--rate', '1k'),
                           ('bench', 'request', '--requesters', 2), ('wbench.*', 'stream'),
                           ('wbench.*', 'consume'), ('$KV.>', 'kv', '--keys', 100)):
        witness = server.client().subscribe(subject)
        report = bench(*mode, *words, '--payload', file_with('order.json', ORDER))
        expect(report['size_bytes'], len(ORDER))
        while not (message := witness.take()).data:
            pass
        expect(message.data[16:], ORDER[16:].encode())
        assert 'Trace: a b\r\nKind: x\r\n' in message.headers, message
        witness.close()
    for mode in ('throughput',), ('request', '--requesters', 2):
        bench(*mode, *words, '--size', '300k')


def test_a_header_that_the_server_changes_is_a_fault():
    server = storing(WIREBIRD)

    def change(line, rest):
        return line, rest.replace(b'Kind: x', b'Kind: y')

    for mode in ('throughput',), ('stream',), ('request', '--requesters', 1):
        bench(*mode, *HEADERS, '--size', SIZE, '--count', 20, '--drain', 1, '-s',
              url_of(Tamperer(server, 'down', change, 5)), code=FAILED)


@on_both
def test_a_stream_has_many_subjects_and_ids_for_deduplication(binary):
    server = storing(binary)
    witness = server.client().subscribe('wbench.>')
    creations = server.client().subscribe('$JS.API.STREAM.CREATE.*')
    words = '-s', url_of(server), '--subjects', 30, '--count', 90
    report = bench('stream', *words, '--dedup-window', '90s', '--clients', 2, '--threads', 2)
    expect(report['verified_messages'], 90)
    expect(json.loads(creations.take().data)['duplicate_window'], 90 * 10**9)
    messages = []
    while len(messages) < 90:
        messages += [each for each in [witness.take()] if each.data]
    expect(len({each.subject for each in messages}), 30)
    expect(len({each.fields['Nats-Msg-Id'] for each in messages}), 90)
    expect(bench('consume', *words, '--rate', 900, '--drain', 60)['measured_messages'], 90)


@on_both
def test_filling_adapts_to_a_short_queue_of_the_server(binary):
    words = '-s', url_of(storing(binary, inside='max_buffered_msgs: 10')), '--storage', 'memory'
    expect(bench('consume', *words, '--count', 3000)['verified_messages'], 3000)
    report = bench('kv', *words, '--keys', 3000, '--puts', 0, '--count', 5)
    expect(report['verified_messages'], 3000)


@on_both
def test_objects_are_put_in_chunks_and_read_back(binary):
    server = storing(binary, 'max_payload: 10000')
    witness = server.client().subscribe('$O.*.M.>')
    report = bench('object', '-s', url_of(server), '--size', '45k', '--clients', 3, '--threads', 2,
                   '--pending', 2, '--keys', 2, '--max-bytes', '400k', '--count', 40)
    assert report['measured_puts'] in (19, 20) and report['measured_messages'] == 40, report
    assert report['clock_stops'] >= 2 and report['verified_messages'] > 20, report
    message = witness.take()
    metadata = json.loads(message.data)
    expect((metadata['size'], metadata['chunks']), (45_000, 5))
    assert message.subject.endswith(base64.urlsafe_b64encode(metadata['name'].encode()).decode())
    for change, key in (alter, 'garbled'), (drop, 'lost'):
        report = bench('object', '--size', SIZE, '--count', 4, '--drain', 2, '-s',
                       url_of(Tamperer(server, 'down', change, 2)), code=FAILED)
        expect(report[key], 1)
    expect(streams_of(server.client()), [])


def test_objects_with_three_replicas():
    report = bench('object', '-s', url_of(*three_nodes(newest())), '--spread', '--replicas', 3,
                   '--clients', 3, '--size', '200k', '--keys', 2, '--count', 30, '--drain', 60)
    expect((report['measured_puts'], report['measured_gets']), (15, 15))


def test_csv_has_the_keys_of_json():
    server, file = Server(config='server_name: "=a,b"'), folder() / 'run.csv'
    report = bench('throughput', '--count', 10, '-s', url_of(server), '--csv', file)
    [line] = csv.DictReader(file.read_text().splitlines())
    expect((list(line), line['delivered'], line['server_name']), (list(report), '10', "'=a,b"))


def start_side(*words):
    child = start('bench', *words, '--json')
    assert 'are ready' in child.stderr.readline()
    return child


def report_of(child, code=DONE):
    return json.loads(finish(child, code)[0])


@on_both
def test_subscribers_in_other_processes_check_and_time_every_message(binary):
    url = '-s', url_of(Server(binary)), '--drain', 60
    for mode, words, each in (('throughput', ('--subjects', 2), 200), ('latency', (), 400),
                              ('throughput', ('--subjects', 11, '--in-turn'), 400)):
        sides = [start_side(mode, '--only', 'subscribers', '--subscribers', count, '--threads', 2,
                            *words, *url) for count in (1, 3)]
        sent = bench(mode, '--only', 'publishers', '--publishers', 4, '--count', 400, '--size', 300,
                     *HEADERS, *words, *url)
        reports = [report_of(side) for side in sides]
        expect([sent['published']] + [one['delivered'] for one in reports], [400, each, 3 * each])
        expect(reports[0].get('measured_messages'), 400 if mode == 'latency' else None)


def test_subscribers_take_several_publishing_processes():
    server = Server()
    url, witness = ('-s', url_of(server), '--drain', 60), server.client().subscribe('bench')
    side = start_side('throughput', '--only', 'subscribers', *url)
    first = start('bench', 'latency', '--only', 'publishers', '--rate', 10, '--count', 5, *url)
    witness.take()
    first.send_signal(signal.SIGSTOP)
    bench('throughput', '--only', 'publishers', '--count', 100, '--size', 8, *url)
    first.send_signal(signal.SIGCONT)
    expect(report_of(side)['delivered'], 105)


def test_separate_subscribers_notice_a_loss_a_mismatch_and_a_publisher_that_dies():
    server = Server()
    url, publishing = ('-s', url_of(server)), ('throughput', '--only', 'publishers', '--count', 10)
    for number in 3, 10:
        side = start_side('throughput', '--only', 'subscribers', '-s',
                          url_of(Tamperer(server, 'down', drop, number)))
        bench(*publishing, '--size', SIZE, *url)
        expect(report_of(side, FAILED)['faults'], ['1 messages lost'])
    side = start_side('throughput', '--only', 'subscribers', *url)
    bench(*publishing, '--subjects', 2, *url)
    assert '--subjects' in report_of(side, FAILED)['faults'][0]
    side = start_side('throughput', '--only', 'subscribers', '--drain', 1, *url)
    witness = server.client().subscribe('bench')
    mortal = start('bench', 'latency', '--only', 'publishers', '--rate', 10, '--seconds', 600, *url)
    witness.take()
    mortal.kill()
    assert 'fallen silent' in report_of(side, FAILED)['faults'][0]


def test_the_process_list_has_no_secret():
    server = Server(config='authorization { user: ann, password: sesame, timeout: 30 }')
    url = url_of(server)
    for words in (('-s', f'nats://ann:sesame@{url}', '-H', 'A:sesame', '--header=B:sesame'),
                  ('-s', url, '--user', 'ann', '--password=sesame', '--monitor',
                   f'sesame@127.0.0.1:{server.http_port}'),
                  ('-s', url, '--login', 'ann:sesame', '--publisher-login', 'ann:sesame',
                   '--token', 'sesame')):
        child = start_side('request', '--only', 'responders', *words)
        shown = pathlib.Path(f'/proc/{child.pid}/cmdline').read_text()
        assert url in shown and 'sesame' not in shown, shown
        child.send_signal(signal.SIGINT)
        finish(child)


def test_requesters_and_responders_in_separate_processes():
    server = Server()
    url = '-s', url_of(server), '--drain', 60
    sides = [start_side('request', '--only', 'responders', *url) for _ in range(2)]
    asking = 'request', '--only', 'requesters', '--requesters', 3, *url
    bench(*asking, '--count', 50, '--size', '40k', *HEADERS)
    bench(*asking, '--count', 50, '--rate', '1k')
    for each in sides:
        each.send_signal(signal.SIGINT)
    expect(sum(report_of(each)['responses'] for each in sides), 100)
    service = server.client().subscribe('bench')
    child = start('bench', *asking, '--count', 5, '--json')
    for _ in range(5):
        service.publish(service.take().reply, 'any answer')
    expect(report_of(child)['measured_requests'], 5)


if __name__ == '__main__':
    main(globals())
