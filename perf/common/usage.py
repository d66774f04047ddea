"""The CPU time and the memory of servers. Every figure includes their child processes."""

import contextlib
import mmap
import os
import pathlib
import re
import time
from typing import Any, Protocol

MIB = 1 << 20
ThreadTimes = dict[tuple[int, int], int]  # nanoseconds, by process and thread


class Running(Protocol):
    child: Any  # a subprocess.Popen


def read(path: str) -> str:
    """Reads a file below /proc. It is empty if its process or thread has ended."""
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return pathlib.Path('/proc', path).read_text(errors='replace')
    return ''


def threads_of(pid: int) -> list[int]:
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        return [int(name) for name in os.listdir(f'/proc/{pid}/task')]
    return []


def family_of(*servers: Running) -> list[int]:
    family = [server.child.pid for server in servers]
    for pid in family:
        family += [int(child) for thread in threads_of(pid)
                   for child in read(f'{pid}/task/{thread}/children').split()]
    return family


def cpu_seconds(*servers: Running) -> float:
    """Returns user and system time, including that of threads and children that have ended."""
    total = 0.0
    for pid in family_of(*servers):
        with contextlib.suppress(OSError):  # the process has just ended
            total += time.clock_gettime(~pid << 3 | 2)  # the result of clock_getcpuclockid()
        reaped_ticks = read(f'{pid}/stat').rpartition(')')[2].split()[13:15]  # cutime and cstime
        total += sum(map(int, reaped_ticks)) / os.sysconf('SC_CLK_TCK')
    return total


def wait_until_asleep(*servers: Running, seconds_max: float = 1.0) -> None:
    """Waits for work that servers do after their last response. It also makes their CPU clocks
    exact, because the kernel adds the time of a running thread only at its next tick."""
    def is_runnable(path: str) -> bool:
        return read(path).rpartition(') ')[2].startswith('R')

    end = time.monotonic() + seconds_max
    paths = [f'{pid}/task/{each}/stat' for pid in family_of(*servers) for each in threads_of(pid)]
    while time.monotonic() < end and (busy := next(filter(is_runnable, paths), None)):
        while time.monotonic() < end and is_runnable(busy):
            time.sleep(0.001)


def thread_times(*servers: Running) -> ThreadTimes:
    return {(pid, thread): int(text.split()[0]) for pid in family_of(*servers)
            for thread in threads_of(pid) if (text := read(f'{pid}/task/{thread}/schedstat'))}


def data_bytes(*servers: Running) -> int:
    """Returns resident memory without mapped files. Its growth is what a load has cost."""
    kibibytes = []
    for pid in family_of(*servers):
        try:
            text = read(f'{pid}/smaps_rollup')
        except PermissionError:  # Only root may inspect a sandbox. These counters are less exact.
            text = read(f'{pid}/status')
        kibibytes += re.findall(r'(?:[PR]ss_?(?:Anon|Shmem)|Hugetlb\w*):\s+(\d+)', text)
    return 1024 * sum(map(int, kibibytes))


def peak_bytes(*servers: Running) -> int:
    """Returns the sum of the processes' highest resident sizes, for a load that has ended."""
    return 1024 * sum(int(size) for pid in family_of(*servers)
                      for size in re.findall(r'VmHWM:\s+(\d+)', read(f'{pid}/status')))


def file_pages(pid: int) -> set[tuple[str, str, int]]:
    """Returns the device, inode and number of each resident page of a program or a library."""
    present_and_of_file = 1 << 63 | 1 << 61
    pages: set[tuple[str, str, int]] = set()
    with open(f'/proc/{pid}/pagemap', 'rb', buffering=0) as pagemap:
        for line in read(f'{pid}/maps').splitlines():
            span, rights, offset, device, inode = line.split()[:5]
            if inode == '0' or rights.endswith('s'):
                continue
            first, end = (int(each, 16) // mmap.PAGESIZE for each in span.split('-'))
            entries = memoryview(os.pread(pagemap.fileno(), 8 * (end - first), 8 * first)).cast('Q')
            pages.update((device, inode, number) for number, entry
                         in enumerate(entries, int(offset, 16) // mmap.PAGESIZE)
                         if entry & present_and_of_file == present_and_of_file)
    return pages


def total_bytes(*servers: Running) -> int:
    """Adds programs and libraries to data_bytes(). Each page counts once and in full, so the result
    does not depend on which other programs share it."""
    pages = {page for pid in family_of(*servers) for page in file_pages(pid)}
    return data_bytes(*servers) + len(pages) * mmap.PAGESIZE


class Meter:
    """Measures what servers have used since its creation."""

    def __init__(self, *servers: Running) -> None:
        self.servers = servers
        self.bytes_at_start = data_bytes(*servers)
        self.seconds_at_start = cpu_seconds(*servers)

    def cpu_seconds(self) -> float:
        return cpu_seconds(*self.servers) - self.seconds_at_start

    def added_bytes(self) -> int:
        return data_bytes(*self.servers) - self.bytes_at_start
