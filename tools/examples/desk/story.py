"""A trading desk on libwirebird fills each order once, although its server is killed."""

import json
import pathlib
import shutil
import signal

from lab.lab import Lab, lines_of, wait_for  # type: ignore[import]
from lab.nats import Client  # type: ignore[import]

ORDERS = 200


def play(lab: Lab) -> None:
    def position() -> int:
        found = client.request('$JS.API.DIRECT.GET.KV_positions.$KV.positions.ACME', '')
        return int(found[0]) if found and found[0] else 0

    build = pathlib.Path(shutil.which('wirebird') or '').parents[1]
    pathlib.Path('desk').symlink_to(build / 'tools/examples/desk/desk')
    node, desk = lab.host('node', 11), lab.host('trader', 21)
    urls = f'shm:///run/lab/nats.sock,{node.address}'

    lab.say('the server, and the streams of the desk')
    node.start_node('-c node.conf')
    desk.run(f'desk setup {urls}')
    lab.say('the desk trades')
    *_, strategy = (desk.start(f'desk {role} {urls}')
                    for role in ('gateway', 'journal', 'feed', 'strategy'))
    client = Client(node.address, 'observer')
    wait_for('the first fills', lambda: position() >= 10)

    lab.say('the server is killed, and starts again')
    node.stop_node(signal.SIGKILL)
    node.start_node('-c node.conf')
    assert wait_for('the strategy', lambda: strategy.poll() is not None) and not strategy.returncode
    printed = lines_of(desk.log, '')
    lab.show(*printed)
    assert set(printed) == {'connected through shm', f'{ORDERS} orders are filled'}
    wait_for('the journal', lambda: position() == ORDERS)
    answer, = wait_for('the stream', lambda: client.request('$JS.API.STREAM.INFO.FILLS', ''))
    assert json.loads(answer)['state']['messages'] == ORDERS
    lab.say(f'the stream has {ORDERS} fills, and the bucket has a position of {ORDERS} shares')
