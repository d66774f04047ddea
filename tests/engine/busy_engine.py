"""Runs the program of its arguments, and computes and writes beside it until it is killed."""

import os
import subprocess
import sys
import time

sink = os.open(os.devnull, os.O_WRONLY)
child = subprocess.Popen(['setpriv', '--pdeathsig', 'KILL', *sys.argv[1:]], close_fds=False)
while child.poll() is None:
    until = time.process_time() + 0.01
    while time.process_time() < until:
        os.write(sink, bytes(4096))
    time.sleep(0.04)
