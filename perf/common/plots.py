"""Draws plots with gnuplot."""

import dataclasses
import subprocess
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence

BAR_COLOURS = ('#0072b2', '#d55e00')  # as on the page of `wirebird bench compare`
LINE_COLOURS = (8, 6, 2, 4, 7)  # gnuplot's black, blue, green, orange and red


@dataclasses.dataclass(frozen=True)
class Curve:
    title: str
    points: Sequence[tuple[float, float]]
    colour: int
    dash: int = 1


@dataclasses.dataclass(frozen=True)
class Bar:
    length: float
    label: str


@dataclasses.dataclass(frozen=True)
class Plot:
    name: str  # of its file, without the suffix
    commands: Sequence[str]
    height: int = 520
    font_size: int = 13
    description: str = ''  # With one, its block of the manual gets a link to it.

    def svg(self) -> bytes:
        script = [f'set terminal svg size 900,{self.height} font "sans,{self.font_size}" '
                  'background "white"',
                  'set grid', 'set style data linespoints', *self.commands, '']
        return subprocess.check_output(['gnuplot'], input='\n'.join(script).encode())


@dataclasses.dataclass(frozen=True)
class Picture:
    """A plot that another program has drawn. Its block of the manual gets a link to it."""

    name: str
    description: str
    text: str

    def svg(self) -> bytes:
        return self.text.encode()


def panel(title: str, x_label: str, y_label: str, curves: Iterable[Curve]) -> Iterator[str]:
    """Yields the commands for one pair of axes. Points that are NaN or 0 are left out."""
    yield f'set title "{title}"; set xlabel "{x_label}"; set ylabel "{y_label}"'
    drawn = []
    for index, curve in enumerate(curves):
        if points := [f'{x:g} {y:g}' for x, y in curve.points if y > 0]:
            yield from (f'$curve{index} << END', *points, 'END')
            drawn.append(f'$curve{index} lt {curve.colour} dt {curve.dash} title "{curve.title}"')
    yield 'plot ' + (', '.join(drawn) or '[1:10] [1:10] NaN title "too few samples"')


def by_percentile(title: str, latencies: Mapping[str, Callable[[float], float]]) -> Iterator[str]:
    """Yields the commands for curves that give the µs for a fraction p of the messages. Both the
    latency and 1 / (1 - p) are logarithmic."""
    places = [2 * 5000 ** (step / 48) for step in range(49)]
    yield 'set logscale xy; set style data lines; set xrange [2:10000]'
    yield 'set xtics ("50" 2, "90" 10, "99" 100, "99.9" 1000, "99.99" 10000)'
    yield 'set for [line = 1:8] linetype line linewidth 2; set key outside right top Left reverse'
    yield from panel(title, 'percentile', 'latency (µs)', [
        Curve(name, [(place, latency(1 - 1 / place)) for place in places], colour)
        for colour, (name, latency) in zip(LINE_COLOURS, latencies.items())])


def paired_bars(title: str, legend: tuple[str, str],
                pairs: Mapping[str, tuple[Bar, Bar]]) -> Iterator[str]:
    """Yields the commands for two horizontal bars beside each name. Labels replace the axis."""
    longest = max(1, *(bar.length for pair in pairs.values() for bar in pair))
    names = ', '.join(f'"{name}" {row}' for row, name in enumerate(pairs))
    yield f'set title "{title}"; set key below Left reverse samplen 1; set style fill solid'
    yield f'unset grid; unset border; unset xtics; set ytics scale 0 ({names})'
    yield f'set xrange [0:{1.4 * longest:g}]; set yrange [{len(pairs) - 0.5}:-0.5]'
    drawn = []
    for side, (name, colour) in enumerate(zip(legend, BAR_COLOURS)):
        yield f'$bars{side} << END'
        for row, pair in enumerate(pairs.values()):
            yield f'{pair[side].length:g} {row - 0.19 + 0.38 * side:g} "{pair[side].label}"'
        yield 'END'
        drawn += [f'$bars{side} using 1:2:(0):1:($2 - 0.17):($2 + 0.17) with boxxyerror '
                  f'lc "{colour}" title "{name}"',
                  f'$bars{side} with labels left offset 0.5, 0 notitle']
    yield 'plot ' + ', '.join(drawn)
