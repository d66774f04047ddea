#!/usr/bin/env python3
"""`log_format: json`, for every origin of log lines."""

import datetime
import json
import os
import socket
import subprocess
import sys

from tests import harness as server
from tests.tls import lab

BINARY = os.environ['WIREBIRD_BINARY']


def entries_in(text):
    entries = [json.loads(line) for line in text.split('\n')[:-1]]
    for entry in entries:
        assert {'time', 'level', 'pid', 'source', 'msg'} <= set(entry), entry
        age = datetime.datetime.now(datetime.UTC) - datetime.datetime.fromisoformat(entry['time'])
        assert abs(age) < datetime.timedelta(minutes=10), entry
    return entries


def entry_with(words, entries):
    return next(each for each in entries if words in each['msg'])


def test_each_line_is_an_object_whatever_a_client_says():
    name = 'a"b\\\n{"level":"fatal"}'
    with lab.Server(BINARY, 'log_format: json\ntrace: true\nprof_block_rate: 5') as one:
        client = server.connect(one.port, name=name)
        client.socket.sendall(b'PUB a 2\r\n\xff\x00\r\nNONSENSE\r\n')
        one.logs('Client connection closed')
        assert not one.reload('log_format: text\ntrace: true\nprof_block_rate: 5')
    entries = entries_in(one.log)
    assert entry_with('Server is ready', entries).items() >= {
        'level': 'info', 'pid': one.child.pid, 'source': 'wirebird'}.items()
    assert entry_with('prof_block_rate', entries)['level'] == 'warning'
    assert 'log_format' in entry_with('Failed to reload', entries)['msg']
    connection = entry_with('PUB a 2', entries)['connection']
    assert connection['name'] == name and connection['id'] > 0
    assert connection['remote'] == f'127.0.0.1:{client.socket.getsockname()[1]}'
    assert {each['level'] for each in entries} == {'trace', 'debug', 'info', 'warning', 'error'}


def test_wirebird_control_and_dpdk_write_json_too():
    text = 'log_format: json\nservices { catalogue: true, user: u, password_file: "/missing" }'
    with lab.Server(BINARY, text) as one:
        one.logs('cannot read /missing')
    entry = entry_with('cannot read /missing', entries_in(one.log))
    assert entry['source'] == 'wirebird-control' and entry['pid'] != one.child.pid
    if not server.is_privileged():
        raise server.Skipped('important: a TAP device needs root')
    with lab.Server(BINARY, '', '--log_format', 'json', tap=True) as one:
        pass
    assert entry_with('EAL: ', entries_in(one.log))['source'] == 'dpdk'


def test_rotated_files_and_syslog_messages_are_json():
    path = lab.path_of('rotated.log')
    with socket.socket(type=socket.SOCK_DGRAM) as syslog:
        syslog.bind(('127.0.0.1', 0))
        syslog.settimeout(server.PATIENCE)
        for words in (['-l', path, '--log_size_limit', '500'],
                      ['-r', f'udp://127.0.0.1:{syslog.getsockname()[1]}']):
            # The port is taken, so the server ends by itself.
            with socket.create_server(('127.0.0.1', 0)) as taken:
                ended = subprocess.run([BINARY, '--log_format', 'json', '-a', '127.0.0.1', '-p',
                                        str(taken.getsockname()[1]), *words], check=False,
                                       timeout=server.PATIENCE)
            assert ended.returncode == 1
        assert entries_in(syslog.recv(4096).decode().split(']: ', 1)[1])[0]['level'] == 'info'
    entries = entries_in(''.join(each.read_text() for each in path.parent.glob('rotated.log*')))
    assert entry_with('Rotated log', entries) and 'fatal' in {each['level'] for each in entries}


def test_an_unwritable_log_file_names_the_setting_of_the_service():
    """Not even root can create a file in /sys."""
    ended = subprocess.run([BINARY, '-a', '127.0.0.1', '-p', '-1', '-l', '/sys/wirebird.log'],
                           capture_output=True, text=True, check=False, timeout=server.PATIENCE)
    assert ended.returncode == 1 and 'ReadWritePaths' in ended.stderr, ended


def test_another_format_is_refused():
    ended = subprocess.run([BINARY, '--log_format', 'xml', '--effective'], capture_output=True,
                           text=True, check=False, timeout=server.PATIENCE)
    assert ended.returncode == 1 and 'log_format must be text or json' in ended.stderr


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
