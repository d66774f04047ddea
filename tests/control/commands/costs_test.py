#!/usr/bin/env python3
"""What the commands do to start and to stream, as counts of libraries, writes and page faults."""

import os
import pathlib
import re
import shutil
import signal
import socket
import subprocess

from tests.control.commands.invoking import FAILED, finish, run, start
from tests.control.commands.jobs_test import send_jobs, subscriber
from tests.harness import PATIENCE, WIREBIRD, Server, cleanup, expect, folder, main


def initialised_libraries(*words):
    """Those of `wirebird` and of the programs that it turns into."""
    _, trace = finish(start(*words, env={'LD_DEBUG': 'libs'}))
    return re.findall(r'calling init: \S*/(lib[^/.]+)\.so', trace)


def attempt(*words, **how):
    done = subprocess.run(words, capture_output=True, text=True, timeout=PATIENCE, check=False,
                          **how)
    return done.returncode, done.stdout, done.stderr


def test_a_command_initialises_only_the_libraries_that_it_needs():
    server = Server()
    url = f'127.0.0.1:{server.port}'
    assert 'libhwloc' in initialised_libraries('--version')
    for words in ['-s', url, 'pub', 'a', 'b'], ['status', server.child.pid], ['help', 'sub']:
        found = initialised_libraries(*words)
        assert found.count('libc') == 1 and len(found) <= 20, found
        assert not {'libhwloc', 'libcurl'} & set(found), found
    monitoring = f'http://127.0.0.1:{server.http_port}'
    assert 'libcurl' in initialised_libraries('status', '-s', monitoring)


def test_a_command_does_not_inherit_blocked_signals():
    child = subscriber(Server(), 'sub', 'jobs', preexec_fn=lambda: signal.pthread_sigmask(
        signal.SIG_BLOCK, [signal.SIGTERM]))
    child.terminate()
    finish(child, -signal.SIGTERM)


def test_the_store_of_a_keeper_is_no_command():
    expect(attempt('wirebird-keeper', 'top', '--help', executable=WIREBIRD), (FAILED, '', ''))


def test_a_copy_of_the_server_says_why_it_runs_no_command():
    copy = pathlib.Path(shutil.copy(WIREBIRD, folder())).resolve()
    expect(attempt(copy, 'pub', '--help'),
           (FAILED, '', f'{copy}: there is no wirebird-client beside this program\n'))
    expect(attempt(copy, 'help', 'pub'), attempt(copy, 'help'))
    client = copy.with_name('wirebird-client')
    client.touch(0o755)
    expect(attempt(copy, 'pub', '--help'),
           (FAILED, '', f'{copy}: cannot run {client}: Exec format error\n'))


def packet_sockets():
    """Each write is one packet, and a read drops the part of a packet that it has no room for."""
    return map(cleanup.enter_context, socket.socketpair(type=socket.SOCK_SEQPACKET))


def test_pub_reads_its_input_in_large_blocks():
    server = Server()
    peer, text = server.client().subscribe('a'), 'line\n' * 13_000
    reading, writing = packet_sockets()
    writing.send(text.encode())
    writing.close()
    run('pub', 'a', '-s', f'127.0.0.1:{server.port}', stdin=reading)
    expect(peer.take().body, text)


def test_sub_gathers_the_lines_of_a_backlog():
    server = Server()
    reading, writing = packet_sockets()
    child = subscriber(server, 'sub', 'jobs', '--count', 2000, stdout=writing)
    writing.close()
    child.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, child.pid, os.WSTOPPED)
    send_jobs(server.client(), 2000)
    child.send_signal(signal.SIGCONT)
    writes = list(iter(lambda: reading.recv(1 << 16), b''))
    expect(b''.join(writes), b'jobs x\n' * 2000)
    # Four writes suffice if the server has sent everything, and it sends in batches too.
    assert len(writes) <= 100, len(writes)


def test_sub_reuses_its_memory_for_long_messages():
    def faults_after(count):
        for _ in range(count):
            peer.publish('jobs', text)
            assert child.stdout.readline() == f'jobs {text}\n'
        fields = pathlib.Path(f'/proc/{child.pid}/stat').read_text().rpartition(')')[2].split()
        return int(fields[7])

    server, text = Server(), 'x' * 500_000
    peer, child = server.client(), subscriber(server, 'sub', 'jobs')
    before = faults_after(3)
    # One new copy of each message would take 2,400 pages.
    assert faults_after(20) - before < 1000


def test_sub_tells_text_from_other_bytes():
    server = Server()
    peer, child = server.client(), subscriber(server, 'sub', 'jobs', '--json', '--count', 3)
    for body in '1234567ä12345678'.encode(), b'12345678\xff', b'1234567\xc3a':
        peer.send(b'PUB jobs %d\r\n%s\r\n' % (len(body), body))
    expect([line.partition(',')[2] for line in finish(child)[0].splitlines()],
           ['"data":"1234567ä12345678"}', '"base64":"MTIzNDU2Nzj/"}', '"base64":"MTIzNDU2N8Nh"}'])


if __name__ == '__main__':
    main(globals())
