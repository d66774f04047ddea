"""The panels of the Grafana dashboard, and a real Prometheus that answers their queries."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import subprocess
import urllib.parse

from tests.harness import PATIENCE, Skipped, cleanup, folder, free_port, wait_for

ROOT = pathlib.Path(__file__).resolve().parents[2]
DASHBOARD = ROOT / 'tools/monitoring/grafana-dashboard.json'
PROMETHEUS = ROOT / 'build/peers/prometheus'


def panels(with_collapsed=True):
    """By title, from top to bottom, without the rows."""
    found = []
    for each in json.loads(DASHBOARD.read_text())['panels']:
        found += [each, *(each.get('panels', []) if with_collapsed else [])]
    return {each['title']: each for each in found if each['type'] != 'row'}


class Prometheus:
    """Scrapes the servers every 2 s, which is also the time that a server has to answer."""

    def __init__(self, servers):
        if not os.access(PROMETHEUS, os.X_OK):
            raise Skipped('important: no Prometheus; tools/setup peers fetches it')
        self.port, home = free_port(), folder()
        targets = [f'127.0.0.1:{each.http_port}' for each in servers]
        (home / 'prometheus.yml').write_text(json.dumps({'scrape_configs': [{
            'job_name': 'wirebird', 'scrape_interval': '2s',
            'static_configs': [{'targets': targets}]}]}))
        child = cleanup.enter_context(subprocess.Popen(
            [PROMETHEUS, '--config.file=prometheus.yml', '--storage.tsdb.path=data',
             f'--web.listen-address=127.0.0.1:{self.port}', '--log.level=error'], cwd=home))
        cleanup.callback(child.kill)

        def is_ready():
            assert child.poll() is None, 'Prometheus has ended'
            with contextlib.suppress(ConnectionError):
                return self.get('/-/ready')[0] == 200
        wait_for('Prometheus', is_ready, pause=0.1)

    def get(self, target):
        with contextlib.closing(http.client.HTTPConnection('127.0.0.1', self.port,
                                                           timeout=PATIENCE)) as connection:
            connection.request('GET', target)
            response = connection.getresponse()
            return response.status, response.read()

    def shown_in(self, title):
        """The present values of a panel by their legends, with all servers selected."""
        values = {}
        for target in panels()[title]['targets']:
            query = target['expr'].replace('$instance', '.*').replace('$__rate_interval', '8s')
            status, body = self.get('/api/v1/query?' + urllib.parse.urlencode({'query': query}))
            assert status == 200, (title, body)
            for series in json.loads(body)['data']['result']:
                legend = re.sub(r'{{(\w+)}}', lambda label: series['metric'][label[1]],
                                target.get('legendFormat', ''))
                assert legend not in values, (title, legend)
                values[legend] = float(series['value'][1])
        return values
