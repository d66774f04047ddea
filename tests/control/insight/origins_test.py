"""What Chromium lets a foreign page do, and that own pages work, also behind a proxy."""

import json

from tests.control.commands.balancer_options_test import FRONT, running
from tests.control.insight.dashboard_test import the_browser
from tests.control.services.stage import Node, Responder, folder, main
from tests.harness import certificates, cleanup, expect, foreign_address, free_port, wait_for


def nginx(servers):
    """`servers` has the body of each TLS server by its port. nginx replaces `Host`, as usual."""
    certificate, key = certificates.pair('server')
    scratch = folder()
    paths = ''.join(f'{kind}_temp_path {scratch}/{kind};' for kind in (
        'client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'))
    blocks = ''.join(f'server {{ listen {foreign_address()}:{port} ssl; listen {FRONT}:{port};\n'
                     f'{body} }}\n' for port, body in servers.items())
    cleanup.enter_context(running('nginx', f'''events {{}}
        http {{ access_log off; {paths} proxy_buffering off;
                ssl_certificate {certificate}; ssl_certificate_key {key};
                {blocks} }}''', *servers))


def open_page(origin):
    page = the_browser()
    page.call('Page.navigate', url=origin + '/blank')
    page.wait(f'origin === "{origin}" && document.readyState === "complete"')
    return page


def fetch(page, url, **options):
    """Returns the status, or None if the page may not see the response."""
    return page.call('Runtime.evaluate', awaitPromise=True, expression=f'''
        fetch("{url}", {json.dumps(options)}).then(answer => answer.status || null, () => null)
    ''')['result'].get('value')


def echo_service(node):
    calls = []
    Responder(node, {'echo': lambda *asked: calls.append(asked) or b'{}'})
    return calls


BLANK = 'location /blank { default_type text/html; return 200 "<p>"; }'


def test_a_foreign_page_neither_reads_monitoring_nor_calls_a_subject():
    port, node = free_port(), Node()
    nginx({port: BLANK})
    origin, calls = f'https://{foreign_address()}:{port}', echo_service(node)
    page = open_page(origin)
    # The visitor allows the page to reach this machine, so that the server alone decides.
    page.call('Browser.grantPermissions', origin=origin, permissions=['loopbackNetwork'])
    varz, echo = f'http://127.0.0.1:{node.http_port}/varz', f'http://127.0.0.1:{node.gateway}/echo'

    def attempts():
        return [fetch(page, varz), fetch(page, echo, method='POST', body='{}'),
                fetch(page, echo, method='POST', body='{}', mode='no-cors'),
                fetch(page, echo, mode='no-cors')]
    expect((attempts(), calls), ([None] * 4, []))
    wait_for('the refusals', lambda: node.samples(
        'http_gateway_requests_total', 'foreign_page') == [3])
    node.wait_for_line(f'"{origin}" may not read monitoring')
    node.reload(f'cors_origins: ["{origin}"]', f'monitor_cors_origins: ["{origin}"]')
    node.wait_for_line('Reloaded server configuration')
    page.wait(f'''(fetch("{echo}").then(answer => window.status_seen = answer.status, () => 0),
                   window.status_seen === 200)''')
    expect(attempts()[:2], [200, 200])


def test_the_dashboard_its_console_and_an_own_page_work_behind_a_proxy():
    host, web, console, application = foreign_address(), free_port(), free_port(), free_port()
    origin = f'https://{host}:{console}'
    node = Node(more=f'''websocket {{ listen: "127.0.0.1:{web}", no_tls: true
        advertise: "{host}:{web}", allowed_origins: ["{origin}"], handshake_timeout: "60s" }}''')
    nginx({console: f'location / {{ proxy_pass http://127.0.0.1:{node.http_port}; }}',
           application: f'{BLANK} location / {{ proxy_pass http://127.0.0.1:{node.gateway}; }}',
           web: f'''location / {{ proxy_pass http://127.0.0.1:{web}; proxy_http_version 1.1;
               proxy_set_header Upgrade $http_upgrade; proxy_set_header Connection upgrade; }}'''})
    calls, reader = echo_service(node), node.client(name='reader').subscribe('news')
    page = the_browser()
    page.visit(origin)
    page.open('connections', 'Connections')
    page.wait_for_text('tbody', 'reader')
    page.open('console', 'Console')
    page.click('#console_login button')
    page.wait_for_text('#console_state', 'Connected to')
    page.type('#console_subject', 'news')
    page.type('#console_payload', 'hello')
    page.click('#console_publish button')
    expect((reader.take().body, page.value('errors')), ('hello', []))
    page = open_page(f'https://{host}:{application}')
    expect((fetch(page, '/echo', method='POST', body='{}'), len(calls)), (200, 1))
    assert 'may not read monitoring' not in node.read_log()


if __name__ == '__main__':
    main(globals())
