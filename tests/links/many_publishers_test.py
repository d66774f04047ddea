"""A steady reader gets the burst of many publishers, on real servers and each local transport."""

import threading

from tests.harness import Connection, Server, expect, folder, local, main, settle, wait_for
from tests.links.pairs import linked

# Without admission gates, the first pictures alone would exceed the reader's limit.
SMALL_BUFFERS = 'max_pending: 2MB, write_deadline: "10m"\n'
CAMERAS, PICTURE = 100, b'x' * 900_000


def expect_all_pictures(near, collector, connect_camera):
    """The collector has a subscription for each camera, and reads once some of them wait."""
    for number in range(CAMERAS):
        camera = connect_camera().greeted().logged_in()
        text = b'PUB camera%d %d\r\n%s\r\n' % (number, len(PICTURE), PICTURE)
        threading.Thread(target=camera.send, args=(text,), daemon=True).start()
    wait_for('a queue', lambda: any(near.samples('broker_publishers_queued_total')))
    subjects = set()
    for _ in range(CAMERAS):
        subjects.add(collector.line('MSG').split()[1])
        assert collector.read_until(lambda: len(collector.received) >= len(PICTURE) + 2)
        assert collector.received.startswith(PICTURE)
        collector.received = collector.received[len(PICTURE) + 2:]
    expect(len(subjects), CAMERAS)


def start_collector(to):
    collector = Connection(to).greeted().logged_in()
    collector.command(''.join(f'SUB camera{number} {number}\r\n' for number in range(CAMERAS)))
    return collector


def test_on_one_server():
    for workers, uses_rings in (1, False), (2, False), (2, True):
        path = folder() / 'socket'
        with Server(workers=workers,
                    config=SMALL_BUFFERS + f'unix_socket {{ path: "{path}" }}') as server:
            def place():
                return local.Rings(path) if uses_rings else server

            expect_all_pictures(server, start_collector(place()), lambda: Connection(place()))


def test_behind_a_link():
    for kind in 'route', 'leaf', 'gateway':
        near, far = (Server(workers=1, config=SMALL_BUFFERS + each) for each in linked(kind))
        with near, far:
            collector = start_collector(far)
            settle([near.client()], [far.client()])
            expect_all_pictures(near, collector, lambda: Connection(near))


if __name__ == '__main__':
    main(globals())
