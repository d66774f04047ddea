# mypy: allow-untyped-calls
"""Messages with varied JSON payloads, for paths that compress or that the load tool lacks."""

import itertools
from collections.abc import Callable, Sequence
from typing import Protocol

from features.trial import BURST_BYTES, Trial, Turn, require

SID = 1
LONE_VARIETY = 64  # Different messages follow each other for so long.


class Reader(Protocol):
    def read_through(self, end: bytes) -> bytes: ...


def frame(head: str, payload: bytes) -> bytes:
    return b'%s %d\r\n%s\r\n' % (head.encode(), len(payload), payload)


def deliveries(trial: Trial, send: Callable[[bytes], object], readers: Sequence[Reader],
               subject: str, sizes: range, is_lone: bool) -> Turn:
    """Each reader has subscribed to the subject with SID. All its bytes are compared."""
    def burst(count: int) -> None:
        chosen = list(itertools.islice(frames, count))
        send(b''.join(sent for sent, _ in chosen))
        wanted = b''.join(received for _, received in chosen)
        for reader in readers:
            require(reader.read_through(chosen[-1][1]) == wanted, 'other messages have arrived')

    most = 1 if is_lone else BURST_BYTES // sizes.stop
    # The number makes the last message of a burst differ from the others.
    payloads = [b'%d%s' % each for each
                in enumerate(trial.payloads(max(2 * most, LONE_VARIETY), sizes))]
    frames = itertools.cycle([(frame(f'PUB {subject}', each), frame(f'MSG {subject} {SID}', each))
                              for each in payloads])
    return trial.in_bursts(burst, most, len(readers))
