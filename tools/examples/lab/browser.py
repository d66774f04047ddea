"""Takes a screenshot of the dashboard with a headless Chromium.

Chromium's own --screenshot option cannot tell when the dashboard has its data, and sometimes never
exits. This module therefore drives the browser over the DevTools protocol.
"""

import base64
import json
import os
import signal
import socket
import subprocess
from typing import IO, Any

# Chromium reads commands from descriptor 3 and writes responses to descriptor 4.
COMMAND = ('exec chromium --headless=new --no-sandbox --disable-gpu --no-first-run '
           '--disable-dev-shm-usage --hide-scrollbars --disable-lcd-text --no-startup-window '
           '--disable-background-networking --remote-debugging-pipe 3<&0 4<&0 </dev/null')
# The dashboard's scripts build the navigation, and its style sheet removes the margin. The charts
# need a request of their own, so the screenshot waits for the second update.
PROGRESS = '''
    document.readyState !== 'complete' ? 'loading'
      : !document.querySelector('#views a') ? 'absent'
      : getComputedStyle(document.body).margin !== '0px' ? 'absent'
      : performance.getEntriesByName(`${location.origin}/tierz?auth=1`).length < 2 ? 'loading'
      : document.querySelector('#state').textContent'''


class Browser:
    def __init__(self, log: IO[str], timeout: float) -> None:
        self.socket, child_socket = socket.socketpair()
        self.socket.settimeout(timeout)
        with child_socket:
            self.child = subprocess.Popen(COMMAND, shell=True, stdin=child_socket.fileno(),
                                          stdout=log, stderr=log, start_new_session=True)
        self.received = b''
        self.session: dict[str, str] = {}
        target = self.call('Target.createTarget', url='about:blank')
        self.session = self.call('Target.attachToTarget', flatten=True, **target)
        self.call('Emulation.setDeviceMetricsOverride', width=1100, height=1400,
                  deviceScaleFactor=0.6, mobile=False)

    def close(self) -> None:
        os.killpg(self.child.pid, signal.SIGKILL)
        self.child.wait()
        self.socket.close()

    def receive(self) -> Any:
        while b'\0' not in self.received:
            data = self.socket.recv(1 << 16)
            if not data:
                raise RuntimeError('Chromium has ended, or is not installed')
            self.received += data
        message, _, self.received = self.received.partition(b'\0')
        return json.loads(message)

    def call(self, method: str, **parameters: object) -> Any:
        """Returns the result of a command, which is empty if the command has failed."""
        command = {'id': 1, 'method': method, 'params': parameters, **self.session}
        self.socket.sendall(json.dumps(command).encode() + b'\0')
        while 'id' not in (message := self.receive()):
            pass  # Events have no id.
        return message.get('result', {})

    def shows_dashboard(self, url: str) -> bool:
        """Loads the dashboard if necessary. Chromium cancels its requests when an address of the
        host changes, which happens shortly after the lab has added a link."""
        progress = self.call('Runtime.evaluate', expression=PROGRESS).get('result', {}).get('value')
        if progress == 'absent':
            self.call('Page.navigate', url=url)
        return progress not in (None, 'absent', 'loading', 'connecting', 'no answer')

    def screenshot(self) -> bytes:
        return base64.b64decode(self.call('Page.captureScreenshot')['data'])
