#!/usr/bin/env python3
"""`wirebird bench`: mixed traffic, the quiet client, verify, and how it connects."""

import json
import os

from tests.control.commands.invoking import DONE, FAILED, USAGE, file_with, finish, run, start
from tests.harness import Server, certificates, expect, free_port, main, minting, on_both, wait_for

USER = 'authorization { user: ann, password: "se\\"same", timeout: 30 }\n'
SHORT = 'throughput', '--count', 10
PHASES = 'single', 'burst', 'fanout', 'parallel'


def url_of(*servers):
    return ','.join(f'127.0.0.1:{each.port}' for each in servers)


def bench(*words, code=DONE, **how):
    return json.loads(finish(start('bench', *words, '--json', **how), code)[0])


def refusal(*words, **how):
    return run('bench', *SHORT, *words, code=USAGE, **how)


def verify(server, *words, **how):
    return bench('verify', '-s', url_of(server), '--subscribers', 3, '--connections', 8, *words,
                 **how)


def run_mixed_modes(*words):
    report = bench('ticks', '--count', 4000, '--churn', '1k', *words)
    assert report['published'] == 4000 and 9000 < report['delivered'] < 9600, report
    for mode in 'jobs', 'replies':
        expect(bench(mode, '--count', 4000, '--subject', mode, *words)['delivered'], 4000)


@on_both
def test_mixed_traffic_arrives_intact(binary):
    run_mixed_modes('-s', url_of(Server(binary, workers=2)))


def test_mixed_traffic_spreads_over_a_cluster():
    first = Server(config='cluster { name: c, listen: "127.0.0.1:%d" }' % (port := free_port()))
    second = Server(config=f'cluster {{ name: c, listen: "127.0.0.1:{free_port()}", '
                    f'routes: ["nats://127.0.0.1:{port}"] }}')
    wait_for('the route', lambda: first.routes() and second.routes())
    run_mixed_modes('-s', url_of(first, second), '--spread')
    wait_for('the messages', lambda: second.json_of('/varz')['in_msgs'] >= 6000)


def test_threads_divide_the_clients_and_check_every_message():
    ca = '--tlsca', certificates.pair('ca')[0]
    url = url_of(Server(workers=2))
    run_mixed_modes('-s', url, '--threads', 3)
    for words, key, count in (
            (('fanout', '--publishers', 2, '--subscribers', 5, '--ahead', 64), 'delivered', 3000),
            (('throughput', '--publishers', 4, '--subscribers', 6, '--subjects', 2), 'delivered',
             1800),
            (('latency', '--publishers', 2, '--subscribers', 2), 'measured_messages', 1200),
            (('request', '--requesters', 7, '--responders', 1), 'measured_requests', 600)):
        report = bench(*words, '--count', 600, '--threads', 3, '-s', url)
        expect((report['threads'], report[key]), (3, count))
    assert bench('quiet', '--threads', 3, '--seconds', '20ms', '--warm-up', 0, '--ahead', 500,
                 '-s', url)['round_trips'] > 0
    secure = url_of(Server(config=certificates.block()))
    expect(bench('fanout', '--subscribers', 4, '--count', 50, '--threads', 3, '-s', secure,
                 *ca)['delivered'], 200)
    lossy = url_of(Server(config='mappings { "bench.>": "elsewhere.>" }'))
    for words in ('jobs',), ('throughput', '--publishers', 2, '--subscribers', 2, '--subjects', 2):
        expect(bench(*words, '--count', 80, '--threads', 3, '--drain', '2s', '-s', lossy,
                     code=FAILED)['lost'], 80)


def start_endless(server, subject, *words):
    """Returns when the load runs."""
    witness = server.client().subscribe(subject)
    child = start('bench', *words, '-s', url_of(server), '--seconds', 600, '--json')
    witness.take()
    witness.close()
    return child


def test_the_messages_of_another_copy_are_no_fault():
    server, brief = Server(), ('--seconds', '50ms', '--warm-up', 0)

    def is_noticed(words):
        report = bench(*words, *brief, '-s', url_of(server))
        return report['foreign'] > 0 and any('--subject' in each for each in report['warnings'])

    for subject, other, *copies in (
            ('bench', ('latency', '--rate', 500), ('latency', '--rate', 500), ('idle',),
             ('throughput', '--size', 8, '--ahead', 16), ('request', '--requesters', 2)),
            ('bench.>', ('jobs', '--ahead', 1), ('jobs', '--ahead', 4), ('ticks', '--ahead', 4)),
            ('bench', ('request', '--requesters', 1), ('request', '--requesters', 1)),
            ('bench.>', ('quiet', '--publishers', 0), ('quiet', '--publishers', 0))):
        child = start_endless(server, subject, *other)
        for words in copies:
            wait_for('a message of the other copy', lambda: is_noticed(words))
        expect(child.poll(), None)
        child.close()


@on_both
def test_permissions_may_name_the_queue_groups(binary):
    server = Server(binary, config='''authorization { timeout: 30, users: [{user: a, password: a,
        permissions: {subscribe: ["bench responders", "bench.> workers", "_INBOX.>"]}}] }''')
    for words in ('jobs',), ('request', '--requesters', 2, '--threads', 2):
        bench(*words, '--count', 16, '-s', 'a:a@' + url_of(server))


def test_a_generator_that_shares_its_core_warns_and_names_the_server():
    server = Server(config='server_name: east')
    words = 'latency', '--rate', 500, '--pin', min(os.sched_getaffinity(0))
    start_endless(server, 'other', *words, '--subject', 'other')
    text = wait_for('the warning', lambda: 'lacked CPU time' in (
        text := run('bench', *words, '--count', 100, '-s', url_of(server))) and text)
    assert all(part in text for part in ('east', 'Wirebird', 'latency_p90_us')), text
    assert 'latency_p99_us' not in text, text
    assert 'latency_p9999_us' in bench(*words, '--count', 10, '-s', url_of(server))


def test_errors_name_their_cause():
    server = Server()
    assert 'monitoring port' in refusal('-s', f'127.0.0.1:{server.http_port}')
    assert 'shm:///PATH' in refusal('-s', 'shm:/run/nats.sock')
    assert 'CPU 1023 does not exist' in refusal('-s', url_of(server), '--pin', 1023)
    child = start_endless(server, 'bench', 'throughput', '--ahead', 16, '--threads', 2)
    server.kill()
    assert 'has died' in json.loads(finish(child, FAILED)[0])['faults'][0]


def test_changed_and_lost_messages_are_faults():
    server = Server(config='''mappings {
        "bench.v1.*.*": "bench.v2.$1.$2", "lossy.>": "elsewhere.>"
        "bench.*.*.000007": "bench.$1.$2.000008" }''')
    report = bench('ticks', '-s', url_of(server), '--count', 1000, code=FAILED)
    assert 'a wrong message' in report['faults'][0], report
    lossy = '-s', url_of(server), '--subject', 'lossy', '--drain', '2s'
    expect(bench('jobs', '--count', 80, *lossy, code=FAILED)['faults'], ['80 messages lost'])
    assert 'was lost' in bench('quiet', '--publishers', 0, *lossy, code=FAILED)['faults'][0]
    assert 'nothing more arrived' in verify(server, *lossy[2:], '--max-size', 9,
                                            code=FAILED)['faults'][0]
    report = verify(server, '--max-size', 100, code=FAILED)
    expect([report[key] for key in (*PHASES, 'result')], ['fail'] * 5)
    assert 'message 7 with a payload of 7 bytes, at byte 29' in report['faults'][0], report


def test_a_quiet_client_is_measured_alone_and_beside_publishers():
    words = 'quiet', '-s', url_of(Server()), '--seconds', '50ms', '--warm-up', 0, '--ahead', 500
    for publishers in 0, 2:
        report = bench(*words, '--publishers', publishers)
        assert report['round_trips'] > 0 and report['round_trip_p50_us'] > 0, report
        expect(report['delivered'] > 0, publishers > 0)


@on_both
def test_verify_passes_up_to_max_payload(binary):
    report = verify(Server(binary, config='max_payload: 299'))
    expect((report['result'], report['largest_size_bytes']), ('pass', 299))
    expect([report[phase + '_delivered'] for phase in PHASES], [300, 300, 900, 300])


def test_logins_come_from_options_urls_and_variables():
    url = url_of(Server(config=USER))
    bench(*SHORT, '-s', url, '--user', 'ann', '--password', 'se"same')
    bench(*SHORT, env={'NATS_URL': f'nats://ann:se%22same@{url}/'})
    known = {'NATS_USER': 'ann', 'NATS_PASSWORD': 'se"same'}
    bench('idle', '--seconds', '1ms', '--warm-up', 0, '-s', url, env=known)
    assert 'Authorization Violation' in refusal('-s', url, '--login', 'bob:other', env=known)
    assert 'sesame' not in refusal('-s', 'ann:sesame/@' + url)
    bench(*SHORT, '-s', url_of(Server(config='authorization { token: t, timeout: 30 }')),
          '--token', 't')


def test_each_connection_signs_its_nonce():
    operator, account, user = (minting.Key(role) for role in 'OAU')
    url = url_of(Server(config=f'authorization {{ timeout: 30, users: [{{nkey: {user.public}}}]}}'))
    bench(*SHORT, '-s', url, '--nkey', file_with('user.nk', user.seed))
    url = url_of(Server(config=f'''operator: {minting.operator(operator)}
        authorization {{ timeout: 30 }}
        resolver: MEMORY
        resolver_preload: {{ {account.public}: {minting.account(account, operator)} }}'''))
    creds = file_with('user.creds', minting.creds(minting.user(user, account), user))
    bench(*SHORT, '-s', url, '--creds', creds)
    assert 'cannot read' in refusal('-s', url, '--creds', creds + '.missing')


def test_tls_verifies_the_server_unless_the_switch_stands_alone():
    ca = '--tlsca', certificates.pair('ca')[0]
    url = url_of(Server(config=certificates.block(name='elsewhere')))
    bench(*SHORT, '-s', url, '--tls')
    for words in ('-s', url), ('-s', url, '--tls', *ca), ('-s', 'tls://' + url, '--tls'):
        assert 'TLS handshake has failed' in refusal(*words)
    assert 'does not offer TLS' in refusal('-s', url_of(Server()), *ca)


def test_only_the_flag_selects_a_context():
    server = Server()
    context = file_with('bench/nats/context/prod.json', json.dumps({'url': url_of(server)}))
    home = file_with('bench/nats/context.txt', 'prod').removesuffix('/nats/context.txt')
    bench(*SHORT, '--context', 'prod', env={'XDG_CONFIG_HOME': home})
    # A context is read before the prefix is checked, and nothing connects to the default port.
    file_with('bench/nats/context/prod.json', 'not JSON')
    for env in {'XDG_CONFIG_HOME': home}, {'NATS_CONTEXT': context}:
        assert 'wildcards' in run('bench', 'request', '--inbox-prefix', '*', code=USAGE, env=env)


def test_a_context_gives_server_login_and_tls_files():
    server = Server(config=USER + certificates.block('verify: true', 'handshake_first: true'))
    ca, (certificate, key) = certificates.pair('ca')[0], certificates.pair('bob')
    context = {'url': url_of(server), 'user': 'ann', 'password': 'se"same', 'ca': ca,
               'cert': certificate, 'key': key, 'tls_first': True}
    bench(*SHORT, '--context', file_with('bench.json', json.dumps(context, default=str)))
    verify(server, '--max-size', 50, '--user', 'ann', '--password', 'se"same', '--tlsfirst',
           '--tlsca', ca, '--tlscert', certificate, '--tlskey', key)


if __name__ == '__main__':
    main(globals())
