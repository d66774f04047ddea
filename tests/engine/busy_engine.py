"""Runs the program of its arguments, and keeps a fifth of a core busy until it is killed."""

import signal
import subprocess
import sys
import time

signal.signal(signal.SIGHUP, lambda number, _: child.send_signal(number))
child = subprocess.Popen(['setpriv', '--pdeathsig', 'KILL', *sys.argv[1:]], close_fds=False)
while child.poll() is None:
    until = time.process_time() + 0.01
    while time.process_time() < until:
        pass
    time.sleep(0.04)
