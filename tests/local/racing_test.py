"""A fuzzer whose client changes its rings while the server uses them.

WIREBIRD_SEEDS=7 or 1-5000 selects the seeds. A seed repeats the writes, but not their timing."""

import contextlib
import mmap
import os
import random

from tests.harness import expect, main, wait_for
from tests.harness.client import connect
from tests.harness.local import CONSUMED, HEADER, TO_CLIENT, WRITTEN, Rings
from tests.local.lab import LocalServer

SIZE = 65536
CONFIG = """write_deadline: "600s"
authorization { timeout: 60, users: [{user: good, password: good}
    {user: racer, password: racer, permissions: {publish: "x.a", subscribe: "x.a"}}] }"""
SECRET = 'only for the good client'


def filled_with(subject):
    """A whole ring of messages of 1 KiB."""
    return (b'PUB %s 1008\r\n%s\r\n' % (subject, b'.' * 1008)) * (SIZE // 1024)


def aligned_racer(server):
    """A subscriber of its own messages whose next byte is the first of its ring."""
    client = connect(Rings(server.path), 'racer').subscribe('x.a')
    rings = client.socket
    padding = SIZE - rings.written - len('PUB x.a 12345\r\n\r\n')
    client.publish('x.a', '.' * padding)
    wait_for('an empty ring', lambda: rings.words[CONSUMED] == SIZE)
    return client, rings


def race(rings, dice):
    """Offers valid messages, and meanwhile changes subjects, other bytes, indexes and flags."""
    versions, words = [filled_with(b'x.a'), filled_with(b'x.b')], rings.words
    damage = dice.choice(['subjects', 'subjects', 'bytes', 'header', 'holes', 'wake-ups'])
    for step in range(400):
        rings.memory[HEADER:HEADER + SIZE] = versions[step % 2]
        if step % 7 == 0:
            rings.written = max(rings.written, words[CONSUMED] + dice.randrange(SIZE + 1))
            words[WRITTEN] = rings.written % 2**64
            words[TO_CLIENT + CONSUMED] = words[TO_CLIENT + WRITTEN]
            rings.wake()
        if dice.randrange(16):
            continue
        if damage == 'bytes':
            at = HEADER + dice.randrange(2 * SIZE // 1024) * 1024 + dice.randrange(16)
            rings.memory[at] = dice.choice(b'09 \r\n*>H\0')
        elif damage == 'header':
            at = 16 * dice.randrange(8)
            change = dice.choice([1, -1, SIZE, SIZE + 1, -SIZE, 2**32, 2**63, dice.getrandbits(64)])
            words[at] = (words[at] + change) % 2**64
        elif damage == 'holes':
            rings.memory.madvise(mmap.MADV_REMOVE, dice.randrange(3) * SIZE, SIZE)
        elif damage == 'wake-ups':
            with contextlib.suppress(BlockingIOError, ConnectionError):
                rings.socket.send(dice.randbytes(5000))


def test_a_racing_writer_harms_no_other_client():
    first, _, last = os.environ.get('WIREBIRD_SEEDS', '1-100').partition('-')
    with LocalServer('ring_size: 64KB', CONFIG) as server:
        others = [connect(Rings(server.path), 'good').subscribe('x.b') for _ in range(2)]

        def exchange():
            others[0].publish('x.b', SECRET)
            expect([each.take().body for each in others], [SECRET] * 2)

        for seed in range(int(first), int(last or first) + 1):
            print('seed', seed)
            client, rings = aligned_racer(server)
            race(rings, random.Random(seed))
            exchange()
            assert rings.memory.find(SECRET.encode(), 0) < 0
            client.close()
        wait_for('the racers to be gone', lambda: server.json_of('/connz')['total'] == 2)
        exchange()
        for each in others:
            each.close()
        wait_for('all rings to be unmapped', lambda: not server.has_rings())


def test_the_fuzzer_starts_from_valid_messages():
    client, rings = aligned_racer(LocalServer('ring_size: 64KB', CONFIG))
    rings.sendall(filled_with(b'x.a') + filled_with(b'x.b'))
    client.flush()
    expect((len(client.messages), len(client.errors)), (65, 64))


def test_an_impossible_index_ends_the_connection():
    with LocalServer('ring_size: 64KB') as server:
        for index in (WRITTEN, TO_CLIENT + CONSUMED):
            for value in (3 * SIZE, 2**63, 2**64 - 1):
                rings = connect(Rings(server.path)).subscribe('much').socket
                rings.words[index] = value
                rings.wake()
                server.client().publish('much', '.' * SIZE)
                wait_for('its end', lambda: not server.has_rings())
        wait_for('the count', lambda: sum(server.samples('sockets_shm_corrupt_total')) == 6)


def test_the_memory_cannot_be_resized():
    rings = Rings(LocalServer().path)
    for size in (0, 2**30):
        with contextlib.suppress(PermissionError):
            rings.file.truncate(size)
        expect(rings.memory.size(), len(rings.memory))


if __name__ == '__main__':
    main(globals())
