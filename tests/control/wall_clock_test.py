"""Workers follow a step of the wall clock, which stepped_clock.cc makes for the server alone."""

import calendar
import mmap
import os
import time

from tests.compatibility.probes import answer
from tests.harness import Connection, Server, expect, folder, main, wait_for

DAY = 86400


def days_ahead(client):
    """A worker answers this request itself."""
    stamp = client.request('$SYS.REQ.USER.INFO').json['server']['time']
    return round((calendar.timegm(time.strptime(stamp[:19], '%Y-%m-%dT%H:%M:%S'))
                  - time.time()) / DAY)


def test_timestamps_follow_a_step_and_timeouts_do_not():
    (path := folder() / 'clock').write_bytes(bytes(8))
    with path.open('r+b') as file:
        shift = memoryview(mmap.mmap(file.fileno(), 0)).cast('q')
    server = Server(workers=3, config='authorization { timeout: 3600, user: a, password: a }',
                    env=os.environ | {
                        'STEPPED_CLOCK': str(path),
                        'LD_PRELOAD': os.path.abspath(os.environ['WIREBIRD_STEPPED_CLOCK'])})
    clients = [server.client('a') for _ in range(6)]
    silent = Connection(server).greeted()
    for days in 0, 1, -2:
        shift[0] = days * DAY
        wait_for(f'day {days}', lambda: {days_ahead(each) for each in clients} == {days})
    expect(answer(silent, 'CONNECT {"user":"a","pass":"a"}\r\n'), 'PONG')


if __name__ == '__main__':
    main(globals())
