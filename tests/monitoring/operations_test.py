#!/usr/bin/env python3
"""What an operator sees of a failing control process, and in the output of the commands."""

import json
import math
import os
import re
import shutil
import subprocess
import tarfile

from tests.harness import (PATIENCE, WIREBIRD, Server, cleanup, cluster, expect, expect_end,
                           folder, free_port, main, newest, retry, wait_for)


def output_of(*words):
    return subprocess.run([WIREBIRD, *words], capture_output=True, text=True, timeout=PATIENCE,
                          check=True).stdout


def test_a_control_that_keeps_failing_is_started_less_often_and_recovers():
    programs = folder()
    control = programs / 'wirebird-control'
    control.symlink_to(shutil.which('false'))
    expect_end('wirebird-control', math.inf)
    server = Server(shutil.copy(WIREBIRD, programs), config='debug: false', workers=1, wait=None)
    wait_for('a long pause', lambda: re.search(r'started again in ([2-9]|10) s', server.read_log()))
    assert server.log.count('started again') <= 8, server.log
    server.wait_for_line('Server is ready')
    assert server.reload('debug: false')
    wait_for('a start without a pause',
             lambda: 'started again\n' in server.read_log().partition('Reloaded server')[2])
    control.unlink()
    control.symlink_to(os.path.abspath(WIREBIRD) + '-control')
    server.wait_for_status('/healthz')


def test_a_working_control_that_is_killed_is_replaced_without_a_pause():
    server = Server(workers=1)
    for kills in range(1, 7):
        server.kill_child('wirebird-control')
        server.wait_for_line('started again', kills)
        server.wait_for_status('/healthz')
    assert 'started again in' not in server.read_log(), server.log


def test_the_first_screen_of_top_has_rates():
    server = Server(workers=1)
    client = server.client()

    def shows_a_rate():
        """The rate is rightly zero if this script stalls between the two samples."""
        top = cleanup.enter_context(subprocess.Popen(
            [WIREBIRD, 'top', '--json', '--count', '1', '-s', f'127.0.0.1:{server.http_port}'],
            stdout=subprocess.PIPE))
        cleanup.callback(top.kill)
        wait_for('top', lambda: client.publish('a', 'x' * 1000) or top.poll() is not None)
        return json.loads(top.stdout.read())['in_bytes_rate'] > 0
    retry('a screen with a rate', shows_a_rate)


def test_services_shows_no_count_for_queue_members_on_a_nats_server():
    near, far = cluster([WIREBIRD, newest()])
    for each in near, far:
        each.client().subscribe('work q')
    wait_for('both members', lambda: near.text_of('/servicez').count('"id"') == 2)
    members = near.json_of('/servicez')['services'][0]['instances']
    assert all(each['id'].startswith('rid-') == ('counts_unknown' in each) for each in members)
    rows = output_of('services', '--monitor', f'127.0.0.1:{near.http_port}').splitlines()[1:]
    expect({row.split()[-1]: row.split()[3] for row in rows}, {'c1': '0', 'c2': '-'})


def test_a_bundle_has_no_values_of_headers():
    server = Server(workers=1, config=f'''server_metadata {{ api_key: "hush-metadata" }}
        websocket {{ listen: "127.0.0.1:{free_port()}", no_tls: true
                     Headers {{ X-Edge: "hush-header", X-Short: "hush", DNT: "1" }} }}''')
    server.client(name='hush-header')
    path = folder() / 'bundle.tar.gz'
    output_of('bundle', '--config', server.file, '--server', f'127.0.0.1:{server.http_port}',
              '--log', server.log_file, '-o', path)
    with tarfile.open(path) as archive:
        members = {os.path.basename(each.name): archive.extractfile(each).read().decode()
                   for each in archive if each.isfile()}
    expect([name for name, text in members.items() if 'hush' in text], [])
    assert 'X-Edge: "[REDACTED]"' in members['wirebird.conf']
    expect(json.loads(members['varz.json'])['host'], '127.0.0.1')


if __name__ == '__main__':
    main(globals())
