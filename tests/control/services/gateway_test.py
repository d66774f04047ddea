#!/usr/bin/env python3
"""The HTTP gateway: what services get, and what clients get back."""

import http.client
import json
import math
import re
import signal
import threading

from tests import harness as server
from tests.control.services import stage
from tests.control.services.stage import Node, Responder, announce, http_service, rest_of

TRACE = '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01'


def mirror(subject, headers, body):
    return json.dumps(headers | {'subject': subject, 'body': body.decode()}).encode()


def refusal(answer):
    return answer.status, answer.json['result']


def test_a_request_becomes_a_message():
    node = Node()
    Responder(node, {'echo.>': mirror})
    answer = node.call('/echo/a/b%40c?x=1', 'text', Host='h', traceparent=TRACE, X_Own='1', Hop='1',
                       Connection='hop', Nats_Request_Info='forged', Http_Method='forged',
                       X_Forwarded_For='10.0.0.1')
    assert answer.json == {
        'subject': 'echo.a.b@c', 'body': 'text', 'Host': 'h', 'Accept-Encoding': 'identity',
        'X-Own': '1', 'traceparent': TRACE, 'X-Forwarded-For': '10.0.0.1, 127.0.0.1',
        'Http-Method': 'POST', 'Http-Query': 'x=1'}, answer.json
    assert answer.headers['traceparent'] == TRACE and answer.kind.startswith('text/plain')
    answer = node.call('/echo/a', iter([b'in ', b'chunks']), traceparent='nonsense')
    assert answer.json['body'] == 'in chunks', answer.json
    assert re.fullmatch('00-[0-9a-f]{32}-[0-9a-f]{16}-01', answer.json['traceparent'])
    assert refusal(node.call('/echo/a', method='DELETE')) == (405, 'bad_method')
    assert refusal(node.call('/echo/a', Name=b'\xff')) == (400, 'malformed')
    assert refusal(node.call('/absent')) == (503, 'no_responders')
    for path in ('/', '/$SYS/REQ', '/_INBOX/x', '/echo/*', '/echo/%3E', '/echo/a%20b', '/echo//a',
                 '/echo/a%0D%0APUB', '/echo/a..b', '/echo/%', '/echo/' + 'a' * 300, '*'):
        assert refusal(node.call(path)) == (404, 'bad_path'), path
    server.wait_for('the count',
                    lambda: node.metric('http_gateway_requests_total{result="answered"}') == 2)


def test_headers_of_the_answer_make_the_response():
    node = Node()
    Responder(node, {'say': lambda _, __, body: (json.loads(body), b'')})
    for code, status in (('404', 404), ('503', 503), ('200', 500), ('4040', 500), ('x', 500)):
        answer = node.call('/say', json.dumps({'Nats-Service-Error-Code': code,
                                               'Nats-Service-Error': 'why'}))
        assert (answer.status, answer.body) == (status, b'why'), code
    answer = node.call('/say', json.dumps({
        'Http-Status': '201', 'Content-Type': 'a/b', 'Content-Length': '99', 'no name': '1',
        'Transfer-Encoding': 'chunked', 'Split': 'a\rSet-Cookie: b'}))
    assert (answer.status, answer.kind, answer.headers['Content-Length']) == (201, 'a/b', '0')
    assert sorted(answer.headers) == ['Content-Length', 'Content-Type', 'Date', 'traceparent']


def test_one_connection_carries_many_requests():
    node = Node()
    Responder(node, {'echo': lambda _, __, body: b'<' + body + b'>'})
    post = b'POST /echo HTTP/1.1\r\nHost: h\r\nContent-Length: 1\r\n'
    connection = node.open(post + b'Expect: 100-continue\r\n\r\n')
    assert connection.recv(100) == b'HTTP/1.1 100 Continue\r\n\r\n'
    connection.sendall(b'1\r\n' + post + b'\r\n2HEAD /echo HTTP/1.1\r\nHost: h\r\n\r\n')
    for byte in b'POST /echo HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n':
        connection.sendall(bytes([byte]))
        node.call('/_health')  # so that each byte comes alone
    connection.sendall(b'POST http://h/echo HTTP/1.0\r\nContent-Length: 1\r\n\r\n3')
    text = rest_of(connection)
    assert text.count(b' 200 OK') == 5 and re.findall(b'<(.?)>', text) == [b'1', b'2', b'', b'3']


def test_endpoints_and_versions_choose_the_subject():
    node = Node()
    announce(node, 'calc', 'old', '1.2.0', {'add': 'v1.add', 'all': 'shared', 'sys': '$SYS.x'})
    announce(node, 'calc', 'new', '10.0.0', {'add': 'v10.add', 'all': 'shared', 'any': 'by.*'})
    announce(node, 'single', 'only', endpoints={'default': 'elsewhere'})
    for path, wanted in (('/calc/add', b'new'), ('/calc@1/add', b'old'), ('/single', b'only'),
                         ('/calc@1.2.0/add/', b'old'), ('/calc/by/7', b'new')):
        assert node.call(path).body == wanted, path
    assert node.call('/calc/add', Accept_Version='1.2').body == b'old'
    assert refusal(node.call('/calc@2/add')) == (503, 'no_version')
    assert refusal(node.call('/calc@1/all')) == (409, 'shared_subject')
    assert refusal(node.call('/calc@1/sys')) == (404, 'bad_path')


def test_plain_http_instances_take_turns():
    node = Node()
    ports = []

    def respond(asked):
        ports.append((asked.server.server_port, asked.client_address[1]))
        return mirror(f'{asked.command} {asked.path}', dict(asked.headers), asked.body)
    for own_id in 'AB':
        announce(node, 'web', own_id, address=http_service(respond))
    for _ in range(20):
        assert node.call('/web').json['subject'] == 'GET /'
    assert [own for own, _ in ports].count(ports[0][0]) == 10 and len(set(ports)) < 20, ports
    got = node.call('/web@1/a.b/%20?q', iter([b'x' * 300_000] * 2), 'PUT', traceparent=TRACE).json
    assert got.pop('body') == 'x' * 600_000 and 'Transfer-Encoding' not in got
    assert (got['subject'], got['X-Forwarded-Prefix'], got['traceparent']) == (
        'PUT /a.b/%20?q', '/web@1', TRACE), got
    assert int(node.call('/web', method='HEAD').headers['Content-Length']) > 0


def test_responses_pass_as_they_come_and_a_broken_one_shows():
    node = Node()
    first_arrived = threading.Event()

    def respond(asked):
        asked.wfile.write(asked.body)
        if asked.path == '/events' and first_arrived.wait(server.PATIENCE):
            asked.wfile.write(b'second')
    announce(node, 'raw', 'A', address=http_service(respond))
    connection = node.connection()
    connection.request('POST', '/raw/events', 'HTTP/1.0 200 OK\r\n\r\nfirst')
    response = connection.getresponse()
    assert response.read(5) == b'first'
    first_arrived.set()
    assert response.read() == b'second'
    chunked = 'HTTP/1.1 418 \r\nConnection: close\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n'
    answer = node.call('/raw', 'HTTP/1.1 103 Hints\r\n\r\n' + chunked + '0\r\nA: b\r\n\r\n')
    assert (answer.status, answer.body) == (418, b'ab')
    for inner, outer in (('/rawer/', '/raw/rawer/'), ('/raw?q', '/raw?q'), ('//h/', '//h/')):
        answer = node.call('/raw', f'HTTP/1.0 301 Moved\r\nLocation: {inner}\r\n\r\n')
        assert answer.headers['Location'] == outer, inner
    for nonsense in ('', 'SSH-2.0\r\n\r\n', 'HTTP/1.1 200 OK\r\nA: ' + 'x' * 20_000):
        assert refusal(node.call('/raw', nonsense)) == (502, 'bad_service'), nonsense[:20]
    for part in (chunked, 'HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nab'):
        try:
            raise server.Failure(f'a part passed for the whole: {node.call("/raw", part).body}')
        except (ConnectionError, http.client.IncompleteRead):
            pass


def test_only_what_is_safe_goes_to_a_second_instance():
    node = Node()
    good = http_service(lambda _: b'good')
    for name, bad in (('dead', '127.0.0.1:1'), ('get', http_service(lambda _: None)),
                      ('post', http_service(lambda _: None))):
        announce(node, name, 'A', address=bad)
        announce(node, name, 'B', address=good)
    assert node.call('/dead', 'once').body == b'good'
    assert node.call('/get').body == b'good'
    assert refusal(node.call('/post', 'once')) == (502, 'bad_service')
    server.wait_for('the counts', lambda: [(1, 1), (2, 0)] == [
        (one['requests'], one['errors']) for one in node.services()['dead']['instances']])


def test_it_connects_to_allowed_addresses_only():
    for options, address in (('', '0.0.0.0:1'),
                             ('proxy_allow: "0.0.0.0/0"', '169.254.169.254:80'),
                             ('proxy_allow: ["10.0.0.0/8"]', http_service(lambda _: b'secret'))):
        node = Node(options)
        announce(node, 'web', 'A', address=address)
        assert refusal(node.call('/web')) == (403, 'forbidden')


def test_it_has_the_permissions_of_its_user():
    server.expect_end('wirebird-control', math.inf)  # its successor reads the secret again

    def users(password, denied):
        return ('authorization { timeout: 30, users: [{user: app, password: app}, {user: gate, '
                f'password: {password}, permissions: {{publish: {{deny: {denied}}}}}}}] }}')
    secret = stage.folder() / 'password'
    secret.write_text('wrong\n')
    login, app = f'user: gate, password_file: "{secret}"', {'user': 'app', 'pass': 'app'}
    node = Node(login, users('first', ['closed']), is_healthy=False)
    Responder(node, {'open': mirror, 'closed': mirror}, **app)
    assert refusal(node.call('/open')) == (503, 'unavailable')
    server.wait_for('the reason', lambda: 'login_error' in node.get('/servicez').json)
    assert 'every address may send requests as the user gate' in node.log

    secret.write_text('first\n')
    node.reload(login, users('first', ['closed']))
    node.await_status('/open', 200)
    assert refusal(node.call('/closed')) == (403, 'forbidden')
    announce(node, 'web', 'A', address=http_service(lambda _: b''), **app)
    node.await_status('/web', 200)
    node.reload(login, users('first', ['web', '$SRV.STATS.web.*']))
    node.await_status('/web', 403)

    secret.write_text('second\n')
    node.reload(login, users('second', ['open']))
    node.await_status('/open', 403)
    node.await_status('/closed', 200)


def test_a_restart_of_control_does_not_count_as_a_reload():
    secret = stage.folder() / 'password'
    for password, health in (('right', 200), ('wrong', 503)):
        secret.write_text(password)
        node = Node(f'user: gate, password_file: "{secret}"',
                    'authorization { timeout: 30, user: gate, password: right }', is_healthy=False)
        node.await_status('/_health', health)
        node.kill_child('wirebird-control')
        server.wait_for('its end', lambda: 'it is started again' in node.read_log())
        node.await_status('/_health', health)
        assert 'the services process has ended' not in node.read_log()


def test_a_corrected_secret_is_read_without_a_reload():
    server.expect_end('wirebird-control', math.inf)  # its successor reads the secret again
    secret = stage.folder() / 'password'
    secret.write_text('outdated')
    node = Node(f'user: gate, password_file: "{secret}"',
                'authorization { timeout: 30, user: gate, password: right }', is_healthy=False)
    server.wait_for('a refused login', lambda: 'Authorization Violation' in node.read_log())
    secret.write_text('right')
    node.await_status('/_health', 200)


def test_it_logs_in_by_token_where_other_clients_need_a_proxy_header():
    secret = stage.folder() / 'token'
    secret.write_text('word')
    node = Node(f'token_file: "{secret}"', 'authorization { token: word }\nproxy_protocol: true')
    assert refusal(node.call('/absent')) == (503, 'no_responders')


def test_in_lame_duck_it_serves_on_and_sends_balancers_away():
    node = Node(more='lame_duck_grace_period: "100s"')
    Responder(node, {'echo': mirror})
    node.child.send_signal(signal.SIGUSR2)
    node.await_status('/_health', 503)
    answer = node.call('/echo')
    assert (answer.status, answer.headers['Connection']) == (200, 'close')


if __name__ == '__main__':
    stage.main(globals())
