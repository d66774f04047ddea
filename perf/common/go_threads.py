"""Measures nats-server at its best.

Go takes its number of threads from the CPUs that a process may use, so a pinned nats-server has
one. A busy connection then keeps all others waiting, which can make their latency a hundred times
worse. A second thread on the same core avoids that, but can cost CPU time. So each figure is taken
with both, and the better one counts.
"""

import contextlib
import math
import os
from collections.abc import Iterable, Iterator, Mapping
from typing import TypeVar

from common.options import NATS_SERVER

Item = TypeVar('Item')

VARIABLE = 'GOMAXPROCS'
TWO_THREADS = f'{NATS_SERVER}, 2 threads'
PEERS = {NATS_SERVER: 1, TWO_THREADS: 2}


def with_second_peer(columns: Mapping[str, Item]) -> dict[str, Item]:
    """Adds a copy of nats-server's column, if there is one."""
    return dict(columns) | ({TWO_THREADS: columns[NATS_SERVER]} if NATS_SERVER in columns else {})


@contextlib.contextmanager
def count(threads: int | None) -> Iterator[None]:
    """Applies to the programs that start in the block. None leaves the choice to Go."""
    earlier = os.environ.pop(VARIABLE, None)
    if threads:
        os.environ[VARIABLE] = str(threads)
    try:
        yield
    finally:
        os.environ.pop(VARIABLE, None)
        if earlier is not None:
            os.environ[VARIABLE] = earlier


def of_column(name: str) -> contextlib.AbstractContextManager[None]:
    return count(PEERS.get(name))


def better(values: Iterable[float], more_is_better: bool = False) -> float:
    """A figure of too few samples is NaN, and counts only if there is no other."""
    known = [value for value in values if not math.isnan(value)]
    return (max if more_is_better else min)(known, default=math.nan)
