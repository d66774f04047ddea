"""Reads the findings of a node, as a script would."""

import json

from tests.control.commands import invoking
from tests.control.insight.stage import wait_for_page
from tests.harness import wait_for

WARNING, CRITICAL = 5, 6


def active(page):
    return [each for each in page['findings'] if each['state'] == 'active']


def wait_for_kinds(node, *kinds):
    """Waits until exactly these kinds are active. Returns the last finding of each."""
    page = wait_for_page(node, '/findingz', lambda page: page['complete'] and sorted(
        each['kind'] for each in active(page)) == sorted(kinds))
    return {each['kind']: each for each in active(page)}


def wait_for_kind(node, kind):
    """For a scenario that can cause other findings as well."""
    page = wait_for_page(node, '/findingz', lambda page: any(
        each['kind'] == kind for each in active(page)))
    return next(each for each in active(page) if each['kind'] == kind)


def wait_for_reviews(node, count):
    """A node judges itself once a second. Reading /findingz would start the work of a reader."""
    def seconds():
        return len(node.json_of('/historyz')['times'])
    start = seconds()
    wait_for('some reviews', lambda: seconds() >= start + count, pause=0.2)


def command(name, node, *words, code=invoking.DONE):
    child = invoking.start(name, '-s', f'127.0.0.1:{node.http_port}', *words)
    return invoking.finish(child, code)[0]


def check(node, *words, code=invoking.DONE):
    """Waits for the servers for longer than a busy machine delays them."""
    return command('check', node, '--timeout', '25s', *words, code=code)


def checked(node, code):
    return json.loads(check(node, '--json', code=code))
