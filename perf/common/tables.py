"""The output of a measurement: Markdown tables, and the numbers in them."""

import contextlib
import contextvars
import dataclasses
import math
from collections.abc import Iterable, Iterator, Sequence

from common.plots import Picture, Plot

TOO_FEW_SAMPLES = 'too few samples'
Row = Sequence[object]
IS_ROUNDED = contextvars.ContextVar('is_rounded', default=False)


@dataclasses.dataclass(frozen=True)
class Table:
    header: Sequence[str]
    rows: Iterable[Row]  # With a generator, each row is printed as soon as it is measured.

    def lines(self) -> Iterator[str]:
        yield self.line_of(self.header)
        yield '|---' * len(self.header) + '|'
        yield from map(self.line_of, self.rows)

    def line_of(self, row: Row) -> str:
        cells = [*row, *[''] * (len(self.header) - len(row))]
        return '|' + ''.join(f' {cell}'.rstrip() + ' |' for cell in cells)


# A text is a remark for the terminal. The manual takes only the tables and plots.
Output = Iterator[Table | Plot | Picture | str]


def lines_of(output: Iterable[Table | Plot | Picture | str]) -> Iterator[str]:
    for item in output:
        if not isinstance(item, Plot | Picture):
            yield from item.lines() if isinstance(item, Table) else [item]
            yield ''


@contextlib.contextmanager
def two_digits() -> Iterator[None]:
    """For published figures, whose third digit no later run would repeat."""
    token = IS_ROUNDED.set(True)
    try:
        yield
    finally:
        IS_ROUNDED.reset(token)


def rounded(value: float) -> float:
    return float(f'{value:.2g}') if IS_ROUNDED.get() else value


def digits(value: float) -> str:
    """Shows three significant digits or the whole integer part, unless two_digits() applies."""
    value = rounded(value)
    if math.isnan(value):
        return TOO_FEW_SAMPLES
    return f'{value:,.0f}' if abs(value) >= 100 else f'{value:.3g}'


def number(value: float, unit: str = '') -> str:
    """Large numbers without a unit are abbreviated, as in 8.03 M."""
    value = rounded(value)
    if not unit and value >= 10_000:
        value, unit = (value / 1e6, 'M') if value >= 1e6 else (value / 1e3, 'k')
    return f'{digits(value)} {unit}' if unit and not math.isnan(value) else digits(value)


def series(values: Iterable[float]) -> str:
    """Shows several percentiles of one distribution in a cell."""
    texts = [digits(value) for value in values]
    return TOO_FEW_SAMPLES if set(texts) == {TOO_FEW_SAMPLES} else ' / '.join(texts)
