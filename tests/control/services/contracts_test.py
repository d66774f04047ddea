#!/usr/bin/env python3
"""The HTTP gateway keeps to what HTTP, NATS headers (ADR-4) and services (ADR-32) specify."""

import json
import os
import subprocess

from tests import harness as server
from tests.control.services import stage
from tests.control.services.gateway_test import mirror, refusal
from tests.control.services.stage import Node, Responder, announce, http_service, rest_of

BINARY = os.environ['WIREBIRD_BINARY']


def body_of(node, request):
    return json.loads(rest_of(node.open(request.encode())).split(b'\r\n\r\n', 1)[1])


def test_headers_of_messages_are_ascii_and_have_a_canonical_name():
    request = ('GET /echo?q=é HTTP/1.0\r\nX-Name: é\r\nauthorization: a\r\nX-API-Key: k\r\n'
               'TraceState: s\r\n\r\n')
    canonical = {'Authorization': 'a', 'X-Api-Key': 'k', 'tracestate': 's'}
    original = {'authorization': 'a', 'X-API-Key': 'k', 'TraceState': 's'}
    for options, names, letter in (('', canonical | original, '%C3%A9'),
                                   ('header_names: canonical', canonical, '%C3%A9'),
                                   ('header_names: original, utf8_headers: true', original, 'é')):
        node = Node(options)
        Responder(node, {'echo': mirror})
        got = body_of(node, request)
        assert (got['X-Name'], got['Http-Query']) == (letter, 'q=' + letter), got
        assert {name: got[name] for name in got if name in canonical | original} == names, got


def test_dots_in_a_path_separate_tokens():
    node = Node()
    Responder(node, {'echo.>': mirror})
    announce(node, 'calc', 'sum', endpoints={'add': 'math.add'})
    for path in '/echo/a.b', '/echo/a%2Eb', '/echo/a/b':
        assert node.call(path).json['subject'] == 'echo.a.b', path
    assert node.call('/calc/math.add').body == b'sum'
    for path in '/echo/..', '/echo/./a', '/echo/a.', '/echo/.a', '/echo/a.*', '/calc/$SYS.x.>':
        assert refusal(node.call(path)) == (404, 'bad_path'), path


def test_versions_are_semantic():
    for options, default in ('', b'release'), ('route_prereleases: true', b'alpha'):
        node = Node(options)
        announce(node, 'calc', 'alpha', '2.0.0-alpha.1', {'add': 'v2.add'})
        assert node.call('/calc/add').body == b'alpha'
        announce(node, 'calc', 'release', '1.2.3+build-7', {'add': 'v1.add'})
        assert node.call('/calc/add').body == default
    for version, wanted in ('1.2.3', b'release'), ('2', b'alpha'), ('2.0.0-alpha.1', b'alpha'):
        assert node.call(f'/calc@{version}/add').body == wanted, version
    assert refusal(node.call('/calc@2.0.0/add')) == (503, 'no_version')


def test_metadata_named_http_need_not_be_an_address():
    node = Node()
    for number, value in enumerate(('enabled', 'localhost:80', '0.0.0.0:80')):
        name = f'calc{number}'
        announce(node, name, 'own', endpoints={'add': f'{name}.sum'}, address=value)
        assert node.call(f'/{name}/add').body == b'own', value
        assert node.services()[name]['kind'] == 'nats'


def test_redirects_and_cookies_get_the_prefix():
    def field(node, name, value):
        return node.call('/web/dir', f'HTTP/1.0 301 Moved\r\n{name}: {value}\r\n\r\n',
                         Host='gate:8080').headers[name]
    address = http_service(lambda asked: asked.wfile.write(asked.body) and None)
    port = address.split(':')[1]
    node, keeping = Node(), Node('keep_cookie_paths: true')
    for each in node, keeping:
        announce(each, 'web', 'A', address=address)
    for inner, outer in ((f'http://{address}/a?b', '/web/a?b'), (f'//GATE:{port}', '/web/'),
                         (f'http://gate:{port}/web/a', '/web/a'),
                         ('http://gate:8080/dir/?q', '/web/dir/?q')):
        assert field(node, 'Location', inner) == outer, inner
    for other in ('http://gate:8080/login/', f'https://gate:{port}/a', f'http://other:{port}/a',
                  'http://gate/a', 'relative', 'http://', 'http://[/'):
        assert field(node, 'Location', other) == other, other
    assert field(node, 'Set-Cookie', 'a=b;path = /x ; Secure') == 'a=b; Path=/web/x; Secure'
    for same in 'a=b; Path=/', 'a=b; Path=/web/x', 'Path=/x', 'a=b; Path', 'a=b;;=; Path=':
        assert field(node, 'Set-Cookie', same) == same, same
    assert field(keeping, 'Set-Cookie', 'a=b; Path=/x') == 'a=b; Path=/x'


def test_options_restore_direct_redirects_and_requests_without_via():
    node = Node('keep_redirect_urls: true, no_via: true')
    address = http_service(lambda asked: asked.wfile.write(asked.body) and None)
    announce(node, 'web', 'A', address=address)
    for inner, outer in (f'http://{address}/a', f'http://{address}/a'), ('/a', '/web/a'):
        moved = node.call('/web/a', f'HTTP/1.0 301 Moved\r\nLocation: {inner}\r\n\r\n')
        assert moved.headers['Location'] == outer, inner
    announce(node, 'via', 'A', address=http_service(
        lambda asked: json.dumps(asked.headers.get_all('Via')).encode()))
    assert body_of(node, 'GET /via HTTP/1.0\r\nVia: 1.1 a\r\n\r\n') == ['1.1 a']


def test_duties_of_an_http_intermediary():
    node = Node()
    announce(node, 'web', 'A', address=http_service(lambda asked: json.dumps(
        [asked.headers.get_all(name) for name in ('Host', 'Via')]).encode()))
    assert body_of(node, 'GET http://named:1/web HTTP/1.0\r\nHost: h\r\nVia: 1.1 a\r\n\r\n') == [
        ['named:1'], ['1.1 a', '1.0 wirebird']]
    for target in 'http:///web', 'http://user@named/web':
        assert body_of(node, f'GET {target} HTTP/1.0\r\n\r\n')['result'] == 'malformed'
    for coding, result in ('gzip, chunked', 'unknown_coding'), ('chunked, chunked', 'malformed'):
        request = f'POST /web HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: {coding}\r\n\r\n0\r\n\r\n'
        assert body_of(node, request)['result'] == result, coding
    assert len(node.call('/web').headers.get_all('Date')) == 1
    announce(node, 'dated', 'A', address=http_service(
        lambda asked: asked.wfile.write(b'HTTP/1.0 200 OK\r\ndate: own\r\n\r\n') and None))
    assert node.call('/dated').headers.get_all('Date') == ['own']


def test_preflight_succeeds_for_listed_origins_and_calls_no_service():
    allow, page = 'Access-Control-Allow-Origin', 'https://app.example'
    for options, allowed, other in (('', None, None), (f'cors_origins: ["{page}"]', page, None),
                                    ('cors_origins: "*"', '*', '*')):
        node, calls = Node(options), []
        Responder(node, {'echo': lambda *asked, to=calls: to.append(asked) or b'',
                         'own': lambda *_: ({allow: 'mine'}, b'')})
        answer = node.call('/echo', method='OPTIONS', Origin=page,
                           Access_Control_Request_Headers='authorization')
        assert (answer.status, answer.headers[allow]) == (200, allowed), answer.headers
        assert answer.headers['Access-Control-Allow-Headers'] == (allowed and 'authorization')
        assert node.call('/echo', '{}', Origin=page).headers[allow] == allowed
        assert len(calls) == bool(allowed)
        assert node.call('/absent', Origin=page).headers[allow] == allowed
        assert node.call('/echo', Origin=page + '.org').headers[allow] == other
        assert node.call('/own', Origin=page).headers.get_all(allow) == (allowed and ['mine'])


def test_only_programs_own_pages_and_listed_pages_call_subjects():
    node, listed, other = Node('cors_origins: ["https://app.example"]'), 'https://app.example', (
        'https://other.example')
    calls = []
    Responder(node, {'echo': lambda *asked: calls.append(asked) or b''})
    admitted = [{}, {'Origin': f'http://127.0.0.1:{node.gateway}'}, {'Sec_Fetch_Site': 'none'},
                {'Origin': other, 'Sec_Fetch_Site': 'same-origin'},  # behind a proxy
                {'Origin': listed}, {'Origin': listed, 'Sec_Fetch_Site': 'cross-site'}]
    refused = [{'Origin': other}, {'Origin': 'null'}, {'Origin': 'http://127.0.0.1:1'},
               {'Sec_Fetch_Site': 'cross-site'}, {'Origin': other, 'Sec_Fetch_Site': 'same-site'}]
    for body in None, '{}':
        for fields in refused:
            assert refusal(node.call('/echo', body, **fields)) == (403, 'foreign_page'), fields
        for fields in admitted:
            assert node.call('/echo', body, **fields).status == 200, fields
    assert len(calls) == 2 * len(admitted)


def test_discovery_subjects_may_have_another_prefix():
    node = Node('prefix: "acme.srv"', 'server_name: here')
    where = '--server', f'127.0.0.1:{node.port}', '--prefix', 'acme.srv'
    port = http_service(lambda _: b'page').split(':')[1]
    with subprocess.Popen([BINARY, 'register', 'web', '--address', '127.0.0.1', '--port', port,
                           *where], stderr=subprocess.DEVNULL) as registered:
        try:
            node.await_status('/web', 200)
            node.await_instances('web', 1)
            assert node.services()['web']['instances'][0]['node'] == 'here'
            server.wait_for('the listing', lambda: b'"web"' in subprocess.run(
                [BINARY, 'services', '--json', '-t', '0.2', *where], capture_output=True,
                check=False).stdout)
            assert refusal(node.call('/acme/srv/STATS')) == (404, 'bad_path')
        finally:
            registered.close()


def test_wrong_values_of_options_are_named():
    file = stage.folder() / 'conf'
    for option, value in (('prefix', 'a.*'), ('prefix', ''), ('header_names', 'upper'),
                          ('cors_origins', 'https://a.example/'), ('cors_origins', 'a.example')):
        file.write_text(f'services {{ {option}: "{value}" }}')
        done = subprocess.run([BINARY, '-t', '-c', file], capture_output=True, text=True,
                              check=False)
        named = 'cors_origins: entry 1 ' if option == 'cors_origins' else f'{option} "{value}"'
        assert done.returncode == 1 and named in done.stderr, done


if __name__ == '__main__':
    stage.main(globals())
