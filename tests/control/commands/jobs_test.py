#!/usr/bin/env python3
"""`wirebird sub` and `reply` lose no job of a queue group, and `pub` invents no message."""

import os
import select
import signal
import socket

from tests.control.commands.invoking import FAILED, TIMEOUT, finish, run, start
from tests.harness import (PATIENCE, Server, cleanup, expect, folder, free_port, main, on_both,
                           retry, wait_for)
from tests.harness.processes import status_of


def await_subscriptions(server, count):
    wait_for('the subscriptions', lambda: count == sum(
        each['subscriptions'] for each in server.json_of('/connz')['connections']
        if each.get('lang') != 'py'))


def subscriber(server, *words, subjects=1, **how):
    child = start(*words, '-s', f'127.0.0.1:{server.port}', **how)
    await_subscriptions(server, subjects)
    return child


def send_jobs(peer, count, subjects=('jobs',)):
    peer.send(''.join(f'PUB {subjects[i % len(subjects)]} answers 1\r\nx\r\n'
                      for i in range(count)))
    return peer.flush()


def count_of(peer, subject):
    """Takes the messages on the subject that the server has accepted so far."""
    found = [each for each in peer.flush().messages if each.subject.startswith(subject)]
    peer.messages = [each for each in peer.messages if each not in found]
    return len(found)


@on_both
def test_count_limits_what_a_member_takes_also_after_a_reconnect(binary):
    port = free_port()
    server = Server(binary, port=port)
    peer = server.client().subscribe('jobs workers').subscribe('answers')
    for command in 'sub', 'reply':
        child = subscriber(server, command, 'jobs', '-q', 'workers', '--count', 3, '--json')
        send_jobs(peer, 200)
        expect((len(finish(child)[0].splitlines()), count_of(peer, 'jobs')), (3, 197))
        expect(count_of(peer, 'answers'), 3 * (command == 'reply'))

    child = subscriber(server, 'sub', 'jobs', '-q', 'workers', '--count', 3)
    peer.close()
    await_subscriptions(server, 1)
    wait_for('the end of the peer', lambda: server.json_of('/connz')['num_connections'] == 1)
    send_jobs(server.client(), 1)
    expect(child.stdout.readline(), 'jobs x\n')
    server.kill()
    server = Server(binary, port=port)
    await_subscriptions(server, 1)
    peer = send_jobs(server.client().subscribe('jobs workers'), 200)
    expect((finish(child)[0], count_of(peer, 'jobs')), ('jobs x\n' * 2, 198))


def test_a_member_with_several_subjects_prints_all_that_it_has_taken():
    server = Server()
    peer = server.client().subscribe('jobs.a workers').subscribe('jobs.b workers')
    child = subscriber(server, 'sub', 'jobs.a', 'jobs.b', '-q', 'workers', '--count', 2, subjects=2)
    send_jobs(peer, 200, ('jobs.a', 'jobs.b'))
    expect(len(finish(child)[0].splitlines()) + count_of(peer, 'jobs'), 200)


def test_a_message_without_a_reply_subject_is_no_answer():
    server = Server()
    child = subscriber(server, 'reply', 'jobs', '--count', 1)
    peer = server.client()
    peer.publish('jobs', 'needs no answer')
    peer.flush()
    await_subscriptions(server, 1)
    expect(peer.request('jobs', 'text').body, 'text')
    finish(child)


@on_both
def test_a_signal_lets_reply_answer_what_it_has(binary):
    server, gate = Server(binary), folder() / 'gate'
    peer = server.client().subscribe('answers')
    os.mkfifo(gate)
    cleanup.callback(os.close, opener := os.open(gate, os.O_RDWR))
    for number in signal.SIGTERM, signal.SIGINT:
        started = folder() / 'started'
        child = subscriber(server, 'reply', 'jobs', '--exec', f'touch {started}; head -c 1 {gate}',
                           start_new_session=True)
        send_jobs(peer, 5)
        wait_for('the first command', started.exists)
        os.killpg(child.pid, number)
        os.write(opener, b'abcde')
        expect([peer.take().body for _ in range(5)], list('abcde'))
        finish(child)
        await_subscriptions(server, 0)
    child = subscriber(server, 'reply', 'jobs')
    peer.request('jobs')  # it has finished its start
    server.kill()
    assert 'reconnecting' in child.stderr.readline()
    child.terminate()
    finish(child)


def test_a_repeated_signal_counts_once_and_a_later_one_ends_the_command_too():
    def start_job():
        pid_file = folder() / 'pid'
        child = subscriber(server, 'reply', 'jobs', '--exec',
                           f'echo $$ >{pid_file}; head -c 1 {gate}')
        send_jobs(peer, 1)
        pid = wait_for('the command', lambda: pid_file.exists() and pid_file.read_text())
        return child, int(pid)

    def survives_a_repetition():
        """A machine that pauses can separate the two signals."""
        child, _ = start_job()
        child.send_signal(signal.SIGINT)
        child.send_signal(signal.SIGTERM)
        os.write(opener, b'a')
        return child.wait(PATIENCE) == 0 and peer.take().body == 'a'

    server, gate = Server(), folder() / 'gate'
    peer = server.client().subscribe('answers')
    os.mkfifo(gate)
    cleanup.callback(os.close, opener := os.open(gate, os.O_RDWR))
    for number in signal.SIGHUP, signal.SIGTERM:
        child, pid = start_job()
        wait_for('its end', lambda: child.send_signal(number) or child.poll() is not None)
        expect(child.returncode, -number)
        wait_for('the end of the command', lambda: not status_of(pid))
        await_subscriptions(server, 0)
    retry('two signals at once', survives_a_repetition)


def test_sub_writes_whole_lines_and_a_stalled_output_does_not_keep_it():
    server = Server()
    peer = server.client()
    reading, writing = map(cleanup.enter_context, socket.socketpair(type=socket.SOCK_SEQPACKET))
    child = subscriber(server, 'sub', 'jobs', '--count', 2000, stdout=writing)
    writing.close()
    send_jobs(peer, 2000)
    writes = list(iter(lambda: reading.recv(1 << 16), b''))
    assert all(each.endswith(b'\n') and len(each) <= 4096 for each in writes)
    expect(b''.join(writes), b'jobs x\n' * 2000)
    finish(child)
    await_subscriptions(server, 0)
    child = subscriber(server, 'sub', 'jobs')
    peer.publish('jobs', 'x' * 500_000)
    assert select.select([child.stdout], [], [], PATIENCE)[0]
    child.terminate()
    expect(child.wait(PATIENCE), -signal.SIGTERM)


def test_sub_passes_a_local_server_that_refuses_its_subscription():
    path = folder() / 'nats.sock'
    config = f'''unix_socket {{ path: "{path}" }}\nno_auth_user: a
        authorization {{ users: [{{user: a, password: a, permissions: {{subscribe: jobs}}}}] }}'''
    local, remote = Server(config=config), Server()
    child = start('sub', 'jobs', '-s', f'unix://{path},nats://127.0.0.1:{remote.port}')
    await_subscriptions(local, 1)
    send_jobs(local.client(), 1)
    expect(child.stdout.readline(), 'jobs x\n')
    remote.stop()
    local.stop()
    local = Server(config=config.replace('subscribe: jobs', 'subscribe: other'))
    local.wait_for_line('Subscription Violation')
    await_subscriptions(Server(port=remote.port), 1)


def test_sub_prints_what_it_has_before_it_ends():
    server = Server()
    peer = server.client()
    child = subscriber(server, 'sub', 'jobs', '-q', 'workers')
    child.send_signal(signal.SIGSTOP)
    send_jobs(peer, 500)
    child.terminate()
    child.send_signal(signal.SIGCONT)
    expect(finish(child, -signal.SIGTERM)[0], 'jobs x\n' * 500)
    await_subscriptions(server, 0)
    child = subscriber(server, 'sub', 'jobs')
    send_jobs(peer, 1)
    expect(child.stdout.readline(), 'jobs x\n')
    child.terminate()
    finish(child, -signal.SIGTERM)
    run('sub', 'jobs', '-q', 'workers', '-t', '10ms', '-s', f'127.0.0.1:{server.port}',
        code=TIMEOUT)


@on_both
def test_an_oversized_answer_is_an_error_of_the_service(binary):
    server = Server(binary, config='max_payload: 1000')
    peer = server.client()
    subscriber(server, 'reply', 'made', '--exec', 'head -c $(cat) /dev/zero; echo')
    subscriber(server, 'reply', 'echo', '-H', 'A: b', subjects=2)
    for subject, body in ('made', '1001'), ('made', '3000000'), ('echo', 'x' * 1000):
        answer = peer.request(subject, body)
        assert answer.body == '' and 'max_payload' in answer.fields['Nats-Service-Error']
    expect([len(peer.request('made', '1000').body), peer.request('echo', 'x').body], [1000, 'x'])


def test_unreadable_input_is_a_failure():
    server = Server()
    peer, url = server.client().subscribe('a'), f'127.0.0.1:{server.port}'
    for flags, path in (os.O_RDONLY, folder()), (os.O_WRONLY, os.devnull):
        cleanup.callback(os.close, unreadable := os.open(path, flags))
        for command in 'pub', 'req':
            assert 'cannot read standard input' in run(command, 'a', '-s', url, stdin=unreadable,
                                                       code=FAILED)
    reading, writing = os.pipe()
    os.set_blocking(reading, False)
    child = start('pub', 'a', '-s', url, stdin=reading)
    os.close(reading)
    with open(writing, 'w') as pipe:
        pipe.write('x' * 500_000)
    finish(child)
    expect(len(peer.take().body), 500_000)


if __name__ == '__main__':
    main(globals())
