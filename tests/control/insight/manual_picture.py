"""Takes docs/dashboard.png, in about two minutes. It is no test, so CI does not run it.

    WIREBIRD_NODE_TESTS=tests/system/node python3 -m tests.control.insight.manual_picture
"""

import base64
import time

from tests.control.insight.browser import Browser
from tests.control.insight.stage import Steady
from tests.harness import nodes, programs

PICTURE = programs.ROOT / 'docs/dashboard.png'
ACCOUNTS = '''accounts {
  SHOP { users: [{user: shop, password: shop}] }
  FLEET { users: [{user: fleet, password: fleet}] }
}
'''
CALM_S, FLOOD_S, LOSS_S = 50, 30, 4  # for the history in the charts


def test_picture():
    first = nodes.Node(nodes.BINARY, 'node1', ACCOUNTS, workers=1)
    second, third = (nodes.Node(nodes.BINARY, name, ACCOUNTS, [first.route_port], workers=1)
                     for name in ('node2', 'node3'))
    page = Browser()
    nodes.cleanup.callback(page.close)
    page.resize(1400, 1110)
    page.call('Emulation.setScrollbarsHidden', hidden=True)
    page.visit(f'http://127.0.0.1:{first.http_port}/')
    page.wait_for_text('#state', '3 nodes up')
    Steady(first, 'billing', subscribe=['orders.*'], user='shop')
    Steady(second, 'shipping', subscribe=['orders.paid'], user='shop')
    Steady(second, 'dispatch', subscribe=['gps.>'], user='fleet')
    Steady(second, 'checkout', ['orders.paid'], each=60, user='shop', size=100)
    Steady(first, 'truck-gateway', ['gps.north'], each=45, user='fleet', size=64)
    time.sleep(CALM_S)
    Steady(second, 'import-job', ['orders.new'], each=500, user='shop', size=64)
    Steady(first, 'inventory', ['ordres.new'], user='shop', size=64)
    time.sleep(FLOOD_S)
    third.kill()
    time.sleep(LOSS_S)
    page.wait_for_text('#findings', 'import-job', 'ordres.new', 'node3 was lost')
    PICTURE.write_bytes(base64.b64decode(page.call('Page.captureScreenshot')['data']))


if __name__ == '__main__':
    nodes.main(globals())
