"""Evidence that the machine has kept a server from meeting a deadline."""

import contextlib
import pathlib
import threading
import time

from .processes import descendants_of

TICK = 0.02


def waits_for_cpu(servers):
    """The seconds that each thread of these servers has spent waiting for a CPU."""
    waits = {}
    for root in (each.child.pid for each in servers):
        for pid in root, *descendants_of(root):
            with contextlib.suppress(OSError):  # the process or thread has ended
                for file in pathlib.Path(f'/proc/{pid}/task').glob('*/schedstat'):
                    waits[file] = int(file.read_text().split()[1]) / 1e9
    return waits


class PauseWatch:
    """After its `with` block, `seconds` says for how long the machine held up these servers: the
    time that their threads waited for a CPU, plus the longest pause of the whole machine."""

    def __init__(self, servers):
        self.servers, self.seconds, self.before = servers, 0, {}
        self.ended, self.ticker = threading.Event(), threading.Thread(target=self.tick)

    def tick(self):
        is_last, last = False, time.monotonic()
        while not is_last:
            is_last, now = self.ended.wait(TICK), time.monotonic()
            self.seconds, last = max(self.seconds, now - last - TICK), now

    def __enter__(self):
        self.before = waits_for_cpu(self.servers)
        self.ticker.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        self.ticker.join()
        self.seconds += sum(seconds - self.before.get(thread, 0)
                            for thread, seconds in waits_for_cpu(self.servers).items())
