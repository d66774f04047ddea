#!/usr/bin/env python3
"""The alert rules and the Grafana dashboard, checked by promtool and against running servers."""

import contextlib
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from tests import harness as server
from tests.monitoring import grafana
from tests.released import surface

HERE = pathlib.Path(__file__).resolve().parent

ROOT = HERE.parents[1]
ALERTS = ROOT / 'tools/monitoring/alerts.yml'
UNIT_TESTS = HERE / 'alerts_test.yml'


def promtool(*arguments):
    program = shutil.which('promtool') or ROOT / 'build/peers/promtool'
    if not os.access(program, os.X_OK):
        raise server.Skipped('important: no promtool; tools/setup peers fetches it')
    done = subprocess.run([program, *arguments], capture_output=True, text=True,
                          timeout=server.PATIENCE, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def dashboard_queries():
    return [target['expr'] for panel in grafana.panels().values() for target in panel['targets']]


def required_samples(text):
    """Yields a regular expression for each metric, and each label value, that the text selects."""
    for name, selector in re.findall(r'\b(wirebird_\w+)(?:\{([^}]*)\})?', text):
        yield f'^{name}[{{ ]'
        for label, values in re.findall(r'(\w+)(?:=~?|!=)"([^"$]+)"', selector):
            for value in values.split('|'):
                yield f'^{name}{{.*\\b{label}="{value}"'


def test_promtool_accepts_the_rules():
    promtool('check', 'rules', ALERTS)


def test_every_rule_passes_a_unit_test():
    promtool('test', 'rules', UNIT_TESTS)
    assert (set(re.findall(r'- alert: (\w+)', ALERTS.read_text()))
            == set(re.findall(r'- alertname: (\w+)', UNIT_TESTS.read_text())))


def test_the_dashboard_queries_are_valid():
    rules = [{'record': f'query{number}', 'expr': query.replace('$__rate_interval', '1m')}
             for number, query in enumerate(dashboard_queries())]
    assert rules
    with tempfile.NamedTemporaryFile('w', suffix='.yml') as file:
        json.dump({'groups': [{'name': 'dashboard', 'rules': rules}]}, file)
        file.flush()
        promtool('check', 'rules', file.name)


def test_the_dashboard_shows_each_jetstream_metric_that_has_an_alert() -> None:
    of_jetstream = re.compile(r'\bwirebird_(?:engine|jetstream|stream|consumer)_\w+')
    alerted = set(of_jetstream.findall(ALERTS.read_text()))
    assert 'wirebird_consumer_behind' in alerted
    missing = alerted - set(of_jetstream.findall('\n'.join(dashboard_queries())))
    assert not missing, sorted(missing)


def test_panels_do_not_overlap_and_those_of_unusual_features_come_last():
    top = json.loads(grafana.DASHBOARD.read_text())['panels']
    places = [(x, y) for at in (each['gridPos'] for each in top)
              for x in range(at['x'], at['x'] + at['w']) for y in range(at['y'], at['y'] + at['h'])]
    assert len(places) == len(set(places)) == 24 * (max(y for _, y in places) + 1)
    collapsed = [each['collapsed'] for each in top if each['type'] == 'row']
    assert collapsed == sorted(collapsed) and any(collapsed), collapsed
    server.expect(grafana.panels()['Drops']['fieldConfig']['defaults']['noValue'], 'None')


def test_every_metric_and_label_value_exists():
    missing = set(required_samples('\n'.join([ALERTS.read_text(), *dashboard_queries()])))
    missing.remove('^wirebird_subscriber_stall_seconds[{ ]')  # links_back_pressure causes a stall
    with contextlib.ExitStack() as cleanup:
        nodes = surface.start_nodes(cleanup)

        def all_are_seen():
            metrics = ''.join(node.metrics() for node in nodes)
            missing.difference_update([each for each in missing if re.search(each, metrics, re.M)])
            return not missing

        with contextlib.suppress(server.Failure):
            server.wait_for('every metric', all_are_seen)
        assert not missing, sorted(missing)


if __name__ == '__main__':
    sys.exit(server.run(globals(), sys.argv[1:]))
