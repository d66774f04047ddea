"""Draws plots with gnuplot."""

import dataclasses
import subprocess
from collections.abc import Iterable, Iterator, Sequence


@dataclasses.dataclass(frozen=True)
class Curve:
    title: str
    points: Sequence[tuple[float, float]]
    colour: int
    dash: int = 1


@dataclasses.dataclass(frozen=True)
class Plot:
    name: str  # of its file, without the suffix
    commands: Sequence[str]
    height: int = 520

    def svg(self) -> bytes:
        script = [f'set terminal svg size 900,{self.height} font "sans,13" background "white"',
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
