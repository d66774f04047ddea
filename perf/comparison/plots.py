"""Draws a comparison with gnuplot: rates by payload, latency by load."""

import subprocess

from comparison import tables

STYLE = '''set terminal svg size 900,520 font "sans,13" background "white"
set key outside right top
set grid
set logscale xy
set style data linespoints
'''
PLOTS = {  # series: (title, x axis, y axis, keys and their names)
    'payload': ('One publisher to one subscriber', 'payload (bytes)', 'messages per second',
                (('delivered_per_second', ''),)),
    'load': ('Open loop, 128 B', 'messages per second', 'latency (µs)',
             (('latency_p50_us', ', median'), ('latency_p99_us', ', p99'))),
}


def quoted(text):
    return '"' + text.replace('"', '') + '"'


def curves(results, path, series, keys):
    """(title, style, [(x, y), ...]) for each server and figure: a colour each, a dash each."""
    names = dict.fromkeys(server for at, server, _ in results if at == path)
    for colour, name in enumerate(names, 1):
        for dash, (key, suffix) in enumerate(keys, 1):
            points = [(workload.at, tables.median_and_spread(reports, key)[0])
                      for (at, server, workload), reports in results.items()
                      if (at, server, workload.series) == (path, name, series)]
            if len(points) > 1:
                yield name + suffix, f'lt {colour} dt {dash}', sorted(points)


def script(results, path, series, target):
    title, x_axis, y_axis, keys = PLOTS[series]
    drawn = list(curves(results, path, series, keys))
    if not drawn:
        return None
    lines = [STYLE, f'set output {quoted(str(target))}', f'set title {quoted(f"{title}, {path}")}',
             f'set xlabel {quoted(x_axis)}', f'set ylabel {quoted(y_axis)}']
    for number, (_, _, points) in enumerate(drawn):
        lines += [f'$curve{number} << END', *(f'{x:g} {y:g}' for x, y in points if y > 0), 'END']
    lines.append('plot ' + ', '.join(f'$curve{number} {style} title {quoted(name)}'
                                     for number, (name, style, _) in enumerate(drawn)))
    return '\n'.join(lines) + '\n'


def draw(results, stem):
    """Writes STEM-PATH-SERIES.svg; returns the files. stem: a pathlib.Path without an ending."""
    written = []
    for path in dict.fromkeys(path for path, _, _ in results):
        for series in PLOTS:
            plain = path.lower().replace(',', '').replace(' ', '-')
            target = stem.with_name(f'{stem.name}-{plain}-{series}.svg')
            if text := script(results, path, series, target):
                subprocess.run(['gnuplot'], input=text, text=True, check=True)
                written.append(target)
    return written
