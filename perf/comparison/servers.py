"""The servers that the comparison starts: how each begins, answers and ends."""

import os
import pathlib
import shutil
import subprocess
import sys
import time

from comparison import networks

ROOT = pathlib.Path(__file__).resolve().parents[2]
SERVER_CPU, GENERATOR_CPU = 0, 1
PORT = 4222
READY_SECONDS_MAX = 20
NATS_SERVER = 'nats-server'  # the installed one; the names of newer ones add their version
SOCKETS = ('loopback', 'veth, offloads on', 'veth, offloads off')


class Server:
    """What to start on a path, and how."""

    nodes = 1
    port = PORT

    def __init__(self, name, program, command, paths, own_stack=False, wildcards=True, workers=0,
                 control_socket=None):
        self.name = name
        self.program = program
        self.command = command  # path -> words
        self.paths = paths
        self.own_stack = own_stack  # it answers for the server's address itself
        self.wildcards = wildcards
        self.workers = workers  # that it was told to run; 0: it decides
        self.control_socket = control_socket  # HTTP of wirebird-control

    def start(self, path, log):
        if isinstance(path, networks.VethPath):
            path.give_to(self.own_stack)
        pinned = ['taskset', '-c', str(SERVER_CPU)]
        words = path.server_side.command(*networks.DIE_WITH_US, *pinned, *self.command(path))
        process = subprocess.Popen(words, stdout=log, stderr=log, stdin=subprocess.DEVNULL)
        try:
            self.wait_until_ready(process, path)
        except BaseException:
            stop(process)
            raise
        return process

    def wait_until_ready(self, process, path):
        while isinstance(path, networks.MemoryPath) and process.poll() is None:
            if path.is_open():
                return
            time.sleep(0.05)
        probe = path.generator_side.command(
            'bash', '-c', f'exec 3<>/dev/tcp/{path.address}/{self.port} && head -c 4 <&3')
        deadline = time.monotonic() + READY_SECONDS_MAX
        while time.monotonic() < deadline and process.poll() is None:
            try:
                if isinstance(path, networks.TapPath):
                    path.open()
                if subprocess.run(probe, capture_output=True, timeout=2).stdout == b'INFO':
                    return
            except (RuntimeError, subprocess.TimeoutExpired):
                pass  # not yet
            time.sleep(0.05)
        raise RuntimeError(f'{self.name} does not answer on {path.name}')


class Processes(list):
    """The nodes of a cluster, which stop() treats like one process."""

    @property
    def pid(self) -> int:
        return self[0].pid

    def terminate(self) -> None:
        for each in self:
            each.terminate()

    def kill(self) -> None:
        for each in self:
            each.kill()

    def wait(self, seconds: float | None = None) -> None:
        for each in self:
            each.wait(seconds)


class Cluster(Server):
    """Three nodes on loopback and on one CPU, with consecutive ports."""

    nodes = 3

    def __init__(self, name: str, program: pathlib.Path, *flags: str, workers: int = 0) -> None:
        super().__init__(name, program, None, SOCKETS[:1], workers=workers)
        self.flags = flags

    def node(self, number: int) -> Server:
        *earlier, own = (f'nats://127.0.0.1:{PORT + 2000 + i}' for i in range(number + 1))
        made = Server(self.name, self.program, lambda path: [
            str(self.program), '-a', path.address, '-p', str(PORT + number), '--cluster', own,
            '--cluster_name', 'compare', *(['--routes', earlier[0]] if earlier else []),
            *self.flags], self.paths)
        made.port = PORT + number
        return made

    def start(self, path, log):
        processes = Processes()
        try:
            for number in range(self.nodes):
                processes.append(self.node(number).start(path, log))
            # The load tool waits for a path between all nodes, but not for duplicate routes to end.
            time.sleep(0.5)
        except BaseException:
            stop(processes)
            raise
        return processes


def stop(process):
    process.terminate()
    try:
        process.wait(5)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()


def wirebirds(name, program, flags, xdp_options):
    """Wirebird on kernel sockets, on a TAP device, on AF_XDP and in shared memory."""
    flags = flags.split()
    has_control = any((program.parent / folder / 'wirebird-control').exists()
                      for folder in ('.', '../control'))
    socket = f'/tmp/wirebird-compare-{os.getpid()}' if has_control else None
    monitoring = ['-m', str(PORT + 4000), '--control_socket', socket] if socket else []

    def on_sockets(path):
        return [str(program), '-a', path.address, '-p', str(PORT), *flags]

    def on_tap(path):
        return [str(program), '--nic', f'tap:{path.device}', '--ip', path.prefix,
                '-p', str(PORT), *flags]

    # With offloads the generator's kernel leaves checksums to a card that is not there.
    def on_xdp(path):
        return [str(program), '--nic', f'af_xdp:{path.device}{xdp_options}', '--ip', path.prefix,
                '-p', str(PORT), *(['--trust-rx-checksum'] if path.offloads else []), *flags]

    def on_memory(path):
        return [str(program), '--nic', path.nic('server'), '--ip', path.prefix, '--no-huge',
                '--idle', 'spin', '-p', str(PORT), *monitoring, *flags]

    def with_two(path):
        return [*on_sockets(path), '--workers', '2']

    return (Server(name, program, lambda path: [*on_sockets(path), *monitoring], SOCKETS,
                   control_socket=socket),
            Server(name, program, lambda path: [*on_sockets(path), '--workers', '4'], SOCKETS[:1],
                   workers=4),
            Cluster(name, program, *flags),
            Cluster(name, program, *flags, '--workers', '4', workers=4),
            Cluster(name, program, *flags, '--workers', '16', workers=16),
            Server(f'{name}, 2 workers', program, with_two, SOCKETS[:1], workers=2),
            Server(f'{name}, own stack', program, on_memory, ('dataplane only', 'virtio-user'),
                   own_stack=True, control_socket=socket),
            Server(f'{name}, own stack', program, on_tap, ('TAP',), own_stack=True),
            Server(f'{name}, AF_XDP', program, on_xdp, SOCKETS[1:], own_stack=True))


def nats_servers():
    """The one that is installed, and what `tools/setup peers` has fetched."""
    def server(name, program):
        yield Server(name, program,
                     lambda path: [str(program), '-a', path.address, '-p', str(PORT)], SOCKETS)
        yield Cluster(name, program)

    yield from server(NATS_SERVER, shutil.which('nats-server'))
    for program in sorted((ROOT / 'build/peers').glob('nats-server-*')):
        yield from server(program.name.replace('server-', 'server '), program)


def known(arguments):
    """The servers that were asked for and are there; a sentence for each that is missing."""
    reference = arguments.build / 'perf/reference/reference-broker'
    flags = arguments.wirebird_flags, arguments.xdp_options
    candidates = (
        *wirebirds('wirebird', arguments.wirebird, *flags),
        *(wirebirds('before', arguments.before.resolve(), *flags) if arguments.before else ()),
        *nats_servers(),
        Server('reference broker', reference, lambda path: [
            str(reference), '--address', path.address, '--port', str(PORT)], SOCKETS,
            wildcards=False))
    wanted = arguments.servers.split(',')
    for server in candidates:
        # Both builds run, whichever of them was named.
        names = [server.name.replace('before', 'wirebird'),
                 server.name.replace('wirebird', 'before')]
        if not any(part in name for part in wanted for name in names):
            continue
        if server.program is None or not pathlib.Path(server.program).exists():
            print(f'compare: {server.name} is not there ({server.program}), left out',
                  file=sys.stderr)
        else:
            yield server
