# mypy: allow-untyped-calls
"""Finds a measurement by its name, runs it and prints its output."""

import contextlib
import importlib
import os
import pkgutil
import resource
import signal
import sys
import types

import measurements
from common.options import ROOT, Options, Parser
from common.processes import ERRORS, Failure
from common.tables import Output, lines_of
from tests import harness

USAGE = '''usage: perf/run NAME [OPTION...]    takes a measurement; --help explains it
       perf/run --list              prints the names of the measurements
       perf/run --programs          prints the build targets that they need
'''


def names() -> list[str]:
    return [module.name for module in pkgutil.iter_modules(measurements.__path__)]


def module_of(name: str) -> types.ModuleType:
    if name not in names():
        raise Failure(f'there is no measurement "{name}"; perf/run lists them')
    return importlib.import_module(f'measurements.{name}')


def parser_of(name: str) -> Parser:
    module = module_of(name)
    parser = Parser(name, module.__doc__)
    module.add_options(parser)
    return parser


def inherit(outer: Options, name: str, arguments: list[str]) -> Options:
    """Returns the options of a measurement that another one runs, with the same programs."""
    own = parser_of(name).read(arguments + (['--brief'] if outer.brief else []))
    for key in 'build', 'binary', 'nats_server', 'core_round_trip':
        if key in own and getattr(outer, key) is not None:
            setattr(own, key, getattr(outer, key))
    return own


def output_of(name: str, options: Options) -> Output:
    yield from module_of(name).measure(options)


def run(name: str, arguments: list[str]) -> int:
    options = parser_of(name).read(arguments)
    # As in tools/lib/toolchain.sh, the compiler and the Node.js of tools/setup come first.
    os.environ['PATH'] = os.pathsep.join([str(ROOT / 'build/toolchain/bin'), *os.get_exec_path()])
    harness.enter_own_network()
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    # SIGTERM unwinds as Ctrl-C does, which stops the servers.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    results = sys.stdout
    with contextlib.redirect_stdout(sys.stderr):  # The harness's remarks must not split a table.
        for line in lines_of(output_of(name, options)):
            print(line, file=results, flush=True)
    for target in options.missed_targets:
        print(f'MISSED: {target}')
    for cause in options.disturbances:
        print(f'DISTURBED: {cause}')
    return 1 if options.missed_targets or options.disturbances else 0


def main(command: list[str]) -> int:
    name, *arguments = command[1:] or ['-h']
    if name in ('-h', '--help'):
        print(USAGE)
        for each in names():
            print(f'  {each:<22}{str(module_of(each).__doc__).splitlines()[0]}')
    elif name == '--list':
        print(*names(), sep='\n')
    elif name == '--programs':
        targets = {target for each in names() for target in parser_of(each).targets.values()}
        print('installed', *sorted(targets), sep='\n')
    else:
        try:
            return run(name, arguments)
        except (KeyboardInterrupt, *ERRORS) as error:
            sys.exit(f'perf/run {name}: {str(error) or "interrupted"}')
    return 0
