"""Measures one row: all contenders stay running, and take short turns."""

import math
from collections.abc import Mapping
from typing import NamedTuple, TypeVar

from common import go_threads, processes, rounds, usage
from common.options import Options
from features.trial import Contender, Cost, Row, Trial

Key = TypeVar('Key')

WARM_UP_SHARE = 4  # The warm-up has this part of a turn's operations.
EXTENSIONS_MAX = 3  # of a turn that is too short beside its overhead, each by WARM_UP_SHARE


class Figures(NamedTuple):
    cpu_seconds: float  # for each operation
    memory_bytes: float  # for each operation if the row holds something, and otherwise in all


class Runner:
    """Prepares a contender, and warms it up."""

    def __init__(self, options: Options, row: Row, contender: Contender) -> None:
        self.row, self.threads = row, contender.go_threads
        self.trial = Trial(options, row, contender)
        with go_threads.count(self.threads):
            self.turn = row.load(self.trial, *row.arguments)
            warm = self.warm_up()
            self.overhead = self.turn(1) if self.trial.has_overhead else Cost(0, 0)
            # The noise of the overhead must be small beside the rest of a turn.
            for _ in range(0 if options.brief else EXTENSIONS_MAX):
                if warm.cpu_seconds >= 2 * self.overhead.cpu_seconds:
                    break
                self.trial.count *= WARM_UP_SHARE
                warm = self.warm_up()
        self.bytes_at_start = usage.data_bytes(*self.trial.processes) if row.holds else 0

    def warm_up(self) -> Cost:
        return self.turn(math.ceil(self.trial.count / WARM_UP_SHARE))

    def take_turn(self) -> Cost:
        with go_threads.count(self.threads):
            return self.turn(self.trial.count)

    def figures(self, costs: list[Cost]) -> Figures:
        memory = costs[-1].memory_bytes
        if memory is None:
            memory = usage.data_bytes(*self.trial.processes) - self.bytes_at_start
        if self.row.holds:
            memory /= sum(each.operations for each in costs)
        seconds = rounds.median((each.cpu_seconds - self.overhead.cpu_seconds)
                                / (each.operations - self.overhead.operations) for each in costs)
        # In a very short turn, noise can exceed what is measured.
        return Figures(*(each if each > 0 else math.nan for each in (seconds, memory)))


def measure(options: Options, row: Row, contenders: Mapping[Key, Contender]) -> dict[Key, Figures]:
    with processes.scope():
        runners = {key: Runner(options, row, each) for key, each in contenders.items()}
        costs = rounds.alternate(options.rounds, runners, Runner.take_turn)
        return {key: each.figures(costs[key]) for key, each in runners.items()}
