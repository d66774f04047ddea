"""Shows that two builds of wirebird treat generated configuration files alike.

    python3 -m tests.config.compare BEFORE AFTER [--seed N] [--files N] [--servers N]

It compares exit codes and output of `--effective` and `-t`. As root it also runs servers in a
network namespace, and compares /varz, which has `config_digest`, and the messages of reloads.
"""

import argparse
import collections
import difflib
import json
import os
import re
import subprocess
import sys

from tests.config.generator import ODD_VALUES, Generator, file_of, merged
from tests.harness import PATIENCE, Server, folder, is_privileged
from tests.harness.runner import run
from tests.harness.waits import Failure

# These options would reach outside of the test, or hide the log or the monitoring port from it.
NOT_FOR_SERVERS = re.compile(r'Dataplane|Logging|Control|Server Options/(user|http|monitor)')
SETTINGS_IN_VARZ = re.compile(r'max_|ping_|tls_|auth_|write_|http_[hb]|config_digest|cluster|'
                              r'gateway|leaf$|mqtt|websocket|tags|metadata|system_|trusted|proxies')


class Comparison:
    def __init__(self, arguments):
        self.arguments, self.generator = arguments, Generator(arguments.seed)
        self.random, self.counts = self.generator.random, collections.Counter()
        self.directory = folder()
        self.how = {'cwd': self.directory, 'env': os.environ | {'TMPDIR': str(self.directory)}}

    def compare(self, given, observe):
        before, after = map(observe, self.arguments.programs)
        if before != after:
            self.counts['differences'] += 1
            lines = difflib.unified_diff(before.splitlines(), after.splitlines(), n=1, lineterm='')
            print(given, *lines, '', sep='\n', flush=True)
        return before

    def command(self, text, *words):
        """Returns whether the command has succeeded."""
        def observe(program):
            done = subprocess.run(['wirebird', '-c', 'file.conf', *words], executable=program,
                                  capture_output=True, text=True, timeout=PATIENCE, **self.how)
            return f'{done.returncode}\n{done.stdout}\nstderr:\n{done.stderr}'

        (self.directory / 'file.conf').write_text(text)
        return self.compare(f'{words}\n{text}', observe).startswith('0')

    def file(self, tree, *flags):
        is_valid = self.command(file_of(tree), '--effective', *flags)
        if is_valid:
            self.command(file_of(tree), '-t', *flags)
        self.counts['valid files' if is_valid else 'invalid files'] += 1
        return is_valid

    def each_name(self):
        """Each name and alias stands in a valid file, and each option gets invalid values."""
        made, choose = self.generator, self.random.choice
        self.command('', '--help')
        for row in (row for rows in made.rows.values() for row in rows if row.type):
            paths = [path for path in made.paths if path[-1] is row]
            for name in row.names:
                self.counts['names'] += 1
                if not any(self.file(made.tree(choose(paths), made.valid_value(row), name))
                           for _ in range(40)):
                    self.counts['names without a valid file'] += 1
                    print(f'no valid file has {row.section}/{name}')
            for value in self.random.sample(ODD_VALUES, self.arguments.odd if paths else 0):
                self.file(made.tree(choose(paths), value, choose(row.names)))
            for flag in row.flags:
                for value in made.valid_value(row), choose(ODD_VALUES):
                    text = ','.join(map(str, value)) if isinstance(value, list) else value
                    self.file({}, f'{flag}={text}')

    def mixtures(self):
        made = self.generator
        for _ in range(self.arguments.files):
            odd_share = self.random.choice([0, 0.3])
            tree = made.mixture(made.paths, self.random.randint(2, 12), odd_share)
            self.file(made.disturbed(tree) | {'ignore_unsupported': self.random.random() < 0.3})

    def observe_server(self, program, first, *later):
        try:
            server = Server(program, config=first, workers=1, wait='monitoring', port=7020,
                            http_port=7021, **self.how)
        except Failure:
            return 'no start'
        varz = server.json_of('/varz')
        assert varz['config_digest'].startswith('sha256:')
        for text in later:
            server.reload(text)
        server.stop()
        shown = {key: value for key, value in varz.items() if SETTINGS_IN_VARZ.match(key)}
        lines = re.findall(r'(?:Reload|Failed to reload).*', server.log)
        return '\n'.join([json.dumps(shown, indent=1), *lines]).replace(str(server.file), 'FILE')

    def servers(self):
        made = self.generator
        paths = [path for path in made.paths
                 if not NOT_FOR_SERVERS.match(f'{path[0].section}/{path[0].names[0]}')]
        sections = sorted({path[0].section for path in paths})
        for index in range(self.arguments.servers):
            own = [path for path in paths if path[0].section == sections[index % len(sections)]]
            tree = {'server_name': 'u'}
            for _ in range(8):
                larger = merged(tree, made.mixture(own, 1))
                tree = larger if self.command(file_of(larger), '--effective') else tree
            texts = [file_of(merged(tree, made.mixture(own, count))) for count in (0, *[1, 2] * 4)]
            seen = self.compare('\nthen\n'.join(texts),
                                lambda program: self.observe_server(program, *texts))
            self.counts['servers'] += seen != 'no start'
            self.counts['reloads'] += seen.count(' server configuration')


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument('programs', nargs=2, type=os.path.abspath, metavar='PROGRAM')
    parser.add_argument('--seed', type=int, default=1)
    parser.add_argument('--odd', type=int, default=5, choices=range(len(ODD_VALUES) + 1),
                        metavar='N', help='unusual values for each option')
    parser.add_argument('--files', type=int, default=1500, help='files with several options')
    parser.add_argument('--servers', type=int, default=45 if is_privileged() else 0)
    arguments = parser.parse_args()
    if arguments.servers and not is_privileged():
        parser.error('--servers needs the privilege to create a network namespace')

    def test_both_programs_agree():
        comparison = Comparison(arguments)
        comparison.each_name()
        comparison.mixtures()
        comparison.servers()
        counts = comparison.counts
        print(dict(counts))
        assert not counts['differences'] and not counts['names without a valid file']

    sys.exit(run({'test_both_programs_agree': test_both_programs_agree}, []))


if __name__ == '__main__':
    main()
