"""The warnings and hints of `-t`, of the start and of the command line."""

import shutil
import subprocess

from tests.harness import PATIENCE, WIREBIRD, Server, expect, folder, free_port, main, newest


def output_of(*words, code):
    done = subprocess.run([WIREBIRD, *words], capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode == code, done
    return done.stdout + done.stderr


def check(config, code=0):
    path = folder() / 'server.conf'
    path.write_text(f'jetstream_engine: "{newest()}"\n{config}\n')
    return output_of('-t', '-c', path, code=code)


def mqtt(more=''):
    return (f'server_name: a, jetstream {{ store_dir: "{folder()}" }}\n'
            f'mqtt {{ listen: "127.0.0.1:{free_port()}"\n{more} }}\n')


def test_mqtt_shares_an_explicit_connection_limit():
    warning = 'MQTT and NATS clients share max_connections'
    expect([warning in check(each) for each in (
        mqtt() + 'max_connections: 9', 'max_conn: 65536\n' + mqtt(), mqtt(), 'max_connections: 9',
        mqtt() + 'max_connections: -1')], [True, True, False, False, False])
    assert Server(config=mqtt() + 'max_connections: 9').has_logged(warning + ' (9)')


def test_warnings_about_storage_and_the_websocket_port():
    web = 'websocket { port: 1, no_tls: true, %s }\n'
    users = 'accounts { A { users: [{user: a, password: a}], jetstream: %s } }\n'
    guest = mqtt('no_auth_user: a') + users % 'true' + web
    for warning, config, corrected in (
            ('set store_dir', 'jetstream: true', mqtt()),
            ('MQTT clients cannot log in', mqtt() + users % 'false', mqtt() + users % 'true'),
            ('no_auth_user of mqtt does not apply', guest % '', guest % 'no_auth_user: a')):
        assert warning in check(config) and warning not in check(corrected), warning


def test_only_the_check_warns_of_an_open_port_and_of_refused_direct_clients():
    local = 'host: 127.0.0.1, proxy_protocol: true\n'
    for warning, config, corrected in (
            ('open to the network without a login', '', 'authorization { token: t }'),
            ('refuses direct clients', local, local + 'proxy_protocol_trusted: [192.0.2.1]')):
        assert warning in (found := check(config)) and found.endswith(' is valid\n'), found
        assert 'warning' not in check(corrected), corrected
    assert not Server(config=local).has_logged('refuses direct clients')


def test_errors_say_what_to_write():
    for config, hint in (
            ('workers: 2', 'write dataplane { workers: ... }'),
            ('port: "4222"', '"port" needs an integer'),
            ('P: "4222", port: $P', '"port" needs an integer'),
            ('debug: "yes"', '"debug" needs true or false'),
            ('authorization { users: [{user: a, password: 1}] }', '"password" needs a string'),
            ('cluster { port: 1, routes: "nats://127.0.0.1:2" }', '"routes" needs a list'),
            ('cluster { port: 1, routes: [2] }', '"routes" needs a string'),
            ('authorization: 1', '"authorization" needs a block'),
            (mqtt('no_auth_user: 1'), '"no_auth_user" needs a string')):
        assert hint in (found := check(config, 1)), found


def test_command_line():
    for line in 'stream ls', 'kv get a b --raw', '-s 127.0.0.1:1 consumer ls':
        assert 'Use the nats program' in output_of(*line.split(), code=1), line
    assert '--signal <signal>[=<pid>] ' in output_of('--help', code=0)


def test_a_memory_limit_that_is_too_small_for_the_workers():
    for limit, workers, warns in ('512', 1, True), ('128MB', 1, False), ('128MB', 8, True):
        said = check(f'dataplane {{ memory_limit: {limit}, workers: {workers}, cores: any }}')
        assert (f'too small: {workers} worker(s) need' in said) == warns, said


def test_a_store_limit_above_the_disk():
    size = shutil.disk_usage(folder()).total
    for limit, warns in (size, False), (size + 1, True), ('"900000T"', True):
        said = check(f'jetstream {{ store_dir: "{folder()}/not/yet", max_file: {limit} }}')
        assert ('exceeds the disk' in said) == warns, said


if __name__ == '__main__':
    main(globals())
