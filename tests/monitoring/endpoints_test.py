#!/usr/bin/env python3
"""Options, headers and members of the monitoring endpoints and requests, beside nats-server."""

import datetime
import json
import socket

from tests.harness import (WIREBIRD, Server, certificates, cluster, expect, folder, free_port, main,
                           newest, on_both, wait_for)

ACCOUNTS = '''accounts { SYS { users: [{user: sys, password: sys}] }
                         APP { users: [{user: app, password: app}] } }
system_account: SYS
authorization { timeout: 60 }
'''
ORIGIN = 'access-control-allow-origin'
LOCAL_PAGE = {'Origin': 'http://localhost:3000'}


def jetstream(binary):
    """Accounts with JetStream in the domain `hub`."""
    engine = f'jetstream_engine: "{newest()}"\n' if binary == WIREBIRD else ''
    return (ACCOUNTS.replace('APP {', 'APP { jetstream: true,')
            + f'jetstream {{ store_dir: "{folder()}", domain: hub }}\n{engine}')


def operator_of(server):
    client = server.client('sys')
    wait_for('the system account', lambda: client.ask('SERVER.PING.IDZ'))
    return client


def is_selected(operator, request='SERVER.PING', **options):
    """A server answers STATSZ in order, so a second request shows that it ignored the first."""
    inbox = operator.new_inbox()
    operator.subscribe(inbox).publish('$SYS.REQ.' + request, json.dumps(options), inbox)
    operator.ask(request)
    return any(each.subject == inbox for each in operator.messages)


@on_both
def test_filters_select_servers(binary):
    operator = operator_of(Server(binary, workers=1, config=ACCOUNTS + f'''
        server_name: n10, server_tags: ["Zone:A"]
        cluster {{ name: east1, listen: "127.0.0.1:{free_port()}" }}'''))
    for key, whole in ('server_name', 'n10'), ('cluster', 'east1'), ('host', '127.0.0.1'):
        assert is_selected(operator, **{key: whole[:-1]}), key
        assert is_selected(operator, exact_match=True, **{key: whole}), key
        assert not is_selected(operator, exact_match=True, **{key: whole[:-1]}), key
    assert is_selected(operator, tags=['zone:a', ' ZONE:A'])
    assert not is_selected(operator, tags=['zone:a', 'zone:b'])
    assert not is_selected(operator, domain='hub')
    assert not is_selected(operator, 'ACCOUNT.APP.JSZ', server_name='n2'), 'an error of another'


@on_both
def test_requests_reach_streams_consumers_and_domains(binary):
    server = Server(binary, config=jetstream(binary), workers=1)
    assert 'error' not in server.client('app').request(
        '$JS.API.STREAM.CREATE.S', '{"name":"S"}').json
    operator = operator_of(server)
    assert is_selected(operator, domain='hub') and not is_selected(operator, domain='hu')
    own = operator.info['server_id']
    for options, status in (({'account': 'APP', 'stream': 'S'}, 200),
                            ({'account': 'APP', 'stream': 'none'}, 404),
                            ({'account': 'APP', 'stream': 'S', 'consumer': 'none'}, 404),
                            ({'account': 'none'}, 404),
                            ({'account': 'none', 'js-server-only': True}, 200)):
        expect(operator.ask(f'SERVER.{own}.HEALTHZ', **options)['data']['status_code'], status)
        query = '&'.join(f'{key}={value}' for key, value in options.items())
        answer = server.get('/healthz?' + query, headers=LOCAL_PAGE)
        expect((answer.status, ORIGIN in answer.headers), (status, True))
    if server.is_ours:
        through = f'/tierz?node={own}&endpoint='
        health = server.json_of(through + 'healthz&account=APP&stream=none&details=1')
        expect(health['errors'][0]['stream'], 'none')
        details = server.json_of(through + 'jsz&acc=APP&streams=1&consumers=1')['account_details']
        expect(details[0]['stream_detail'][0]['name'], 'S')


def test_incomplete_probes_are_refused_as_by_nats_server():
    servers = [Server(each, workers=1) for each in (newest(), WIREBIRD)]
    for query in 'stream=S', 'account=A&consumer=C', 'stream=S&details=1':
        theirs, ours = (each.get('/healthz?' + query) for each in servers)
        expect((ours.status, ours.body), (400, theirs.body))


@on_both
def test_local_pages_read_the_endpoints_of_nats_server_unless_access_is_limited(binary):
    server = Server(binary, config='max_payload: 1000\n', workers=1)
    for name in ('varz connz routez subsz subscriptionsz accountz accstatz gatewayz leafz jsz '
                 'healthz ipqueuesz').split():
        for method in 'GET', 'HEAD':
            assert ORIGIN in server.get('/' + name, method, LOCAL_PAGE).headers, name
    for name in ['', 'connz?sort=x', 'findingz',
                 *'metrics workerz servicez eventz trafficz historyz streamz tierz netz'.split()]:
        assert ORIGIN not in server.get('/' + name, headers=LOCAL_PAGE).headers, name
    assert 'cross-origin-resource-policy' not in server.get('/varz').headers
    if server.is_ours:
        assert server.reload('monitor_allow: ["127.0.0.1"]')
        expect(server.wait_for_status('/healthz').headers['cross-origin-resource-policy'],
               'same-origin')
        assert ORIGIN not in server.get('/varz', headers=LOCAL_PAGE).headers


def test_other_pages_read_the_endpoints_only_if_they_are_listed():
    def grant(origin):
        answer = server.get('/varz', headers={'Origin': origin})
        expect(answer.headers['vary'], 'Origin')
        return answer.headers.get(ORIGIN)

    server, hosted = Server(config='max_payload: 1000\n', workers=1), 'https://dash.example'
    foreign = [hosted, 'null', 'http://localhost.example', 'http://127.0.0.1.example', 'file://',
               'http://localhost@a.example', 'http://a.example/localhost']
    local = ['http://localhost', 'https://127.0.0.2:3', 'http://[::1]:3', 'http://a.localhost']
    expect([grant(each) for each in foreign * 2 + local], [None] * 2 * len(foreign) + local)
    server.wait_for_line(f'"{foreign[-1]}" may not read monitoring')
    expect(server.log.count(f'"{hosted}" may not read monitoring'), 1)
    assert server.reload(f'monitor_cors_origins: ["{hosted}"], monitor_allow: ["127.0.0.1"]')
    expect([grant(each) for each in (hosted, hosted + ':8443', local[0])], [hosted, None, None])
    server = Server(WIREBIRD, '--monitor_cors_origins', f'https://a.example,{hosted}', workers=1)
    expect(grant(hosted), hosted)


@on_both
def test_connections_sort_by_time(binary):
    server = Server(binary, config='ping_interval: "100ms", ping_max: 10000', workers=1)

    def listed(query):
        return server.json_of('/connz?' + query)['connections']

    old, middle, brief = (server.client(name=name) for name in ('old', 'middle', 'brief'))
    brief.close()
    wait_for('the close', lambda: listed('state=closed'))
    expect([each['name'] for each in listed('state=any&sort=uptime')], ['brief', 'middle', 'old'])
    for each in old, middle:
        each.wait(lambda: each.pings > 1)
    old.subscribe('a')
    wait_for('the order', lambda: [each['name'] for each in listed('sort=idle')] == [
        'middle', 'old'])
    units = {'ns': 1e-9, 'µs': 1e-6, 'ms': 1e-3, 's': 1}
    times = [float(number := each['rtt'].rstrip('nµms')) * units[each['rtt'][len(number):]]
             for each in listed('sort=rtt')]
    assert times[0] >= times[1] > 0, times


@on_both
def test_an_account_with_only_a_leaf_connection_is_in_use(binary):
    ports = {'nats': free_port(), 'ws': free_port()}
    hub = Server(binary, workers=1, config=ACCOUNTS + f'''
        leafnodes {{ listen: "127.0.0.1:{ports['nats']}" }}
        websocket {{ listen: "127.0.0.1:{ports['ws']}", no_tls: true }}''')
    expect(hub.json_of('/leafz')['leafs'], [])
    for scheme, port in ports.items():
        Server(newest(), config=f'''server_name: {scheme}
            leafnodes {{ remotes: [{{url: "{scheme}://app:app@127.0.0.1:{port}"}}] }}''')
    wait_for('both leaf nodes', lambda: {'nats': None, 'ws': True} == {
        each['name']: each.get('websocket') for each in hub.json_of('/leafz')['leafs']})
    operator = operator_of(hub)
    for page in hub.json_of('/accstatz'), operator.ask('ACCOUNT.APP.STATZ')['data']:
        assert ('APP', 2) in [(each['acc'], each['leafnodes']) for each in page['account_statz']]
    assert operator.request('$SYS.REQ.ACCOUNT.NSUBS', '{"acc":"APP","subject":"a"}').body.isdigit()


def certificate(days):
    """Returns the fields of a `tls` block, and when its certificate expires."""
    path, key = folder() / 'certificate.pem', certificates.pair('server')[1]
    certificates.openssl('req', '-x509', '-days', str(days), '-subj', '/CN=a', '-key', key,
                         '-out', path)
    end = certificates.openssl('x509', '-in', path, '-noout', '-enddate').decode().strip()
    return (f'cert_file: "{path}", key_file: "{key}"', datetime.datetime.strptime(
        end, 'notAfter=%b %d %H:%M:%S %Y GMT').replace(tzinfo=datetime.timezone.utc))


def expect_expiry(server, use, first, earliest=None):
    varz = server.json_of('/varz')
    expect((varz if use == 'client' else varz[use])['tls_cert_not_after'], f'{first:%FT%TZ}')
    if server.is_ours:
        expect(server.samples('tls_cert_not_after_seconds', f'"{use}"'),
               [(earliest or first).timestamp()])


@on_both
def test_each_listener_reports_the_expiry_of_its_certificate(binary):
    days = {'cluster': 2, 'gateway': 3, 'leaf': 4, 'websocket': 2_000_000}
    made = {use: certificate(number) for use, number in days.items()}
    first, second, renewed = certificate(20), certificate(10), certificate(30)
    config = ACCOUNTS + f'tls {{ certs: [{{{first[0]}}}, {{{second[0]}}}] }}\n'
    for use, (files, _) in made.items():
        name = 'name: c,' if use in ('cluster', 'gateway') else ''
        tls = f'tls {{ {files}, ca_file: "{certificates.pair("ca")[0]}" }}'
        config += f'{use} {{ {name} listen: "127.0.0.1:{free_port()}", {tls} }}\n'
    server = Server(binary, config=config, workers=1)
    for use, (_, end) in made.items():
        expect_expiry(server, use, end)
    expect_expiry(server, 'client', first[1], second[1])
    assert server.reload_with(first[0], renewed[0])
    expect_expiry(server, 'client', renewed[1], second[1])


def test_the_certificates_of_mqtt_and_of_remotes_have_a_metric():
    mqtt, remote = certificate(5), certificate(6)
    server = Server(workers=1, config=jetstream(WIREBIRD) + f'''server_name: a
        mqtt {{ listen: "127.0.0.1:{free_port()}", tls {{ {mqtt[0]} }} }}
        leafnodes {{ remotes: [{{url: "tls://127.0.0.1:{free_port()}", tls {{ {remote[0]} }} }}] }}
        ''')
    wait_for('both', lambda: server.samples('tls_cert_not_after_seconds') == [
        remote[1].timestamp(), mqtt[1].timestamp()])
    assert 'tls_cert_not_after' not in server.json_of('/varz')


def test_events_name_clients_on_request_also_through_another_node():
    near, far = cluster([WIREBIRD] * 2, ACCOUNTS, workers=1)
    stays = far.client('app', name='stays')
    far.client('sys', name='leaves').close()
    target = f'/tierz?node={stays.info["server_id"]}&endpoint=eventz'

    def events(query):
        return [tuple(map(each.get, ('type', 'name', 'user', 'account')))
                for each in near.json_of(target + query)['events'] if 'cid' in each]

    wait_for('the names', lambda: events('&auth=1') == [
        ('connection_opened', 'stays', 'app', 'APP'), ('connection_opened', 'leaves', 'sys', 'SYS'),
        ('connection_closed', 'leaves', 'sys', 'SYS')])
    expect({each[2] for each in events('')}, {None})


def test_a_slow_reader_gets_every_pipelined_response():
    """The responses exceed all buffers, so the control process has to wait between them."""
    server = Server(WIREBIRD)
    server.wait_for_status('/healthz')
    request = b'GET /metrics HTTP/1.1\r\nHost: x\r\n'
    with socket.socket() as reader:
        reader.settimeout(120)
        reader.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        reader.connect((server.host, server.http_port))
        reader.sendall((request + b'\r\n') * 29 + request + b'Connection: close\r\n\r\n')
        for _ in range(30):  # Another client is served while the reader does not read.
            server.wait_for_status('/metrics')
        expect(reader.makefile('rb').read().count(b'HTTP/1.1 200 OK'), 30)


if __name__ == '__main__':
    main(globals())
