"""A server with a Unix socket."""

import pathlib

from tests.harness import WIREBIRD, Server, folder


class LocalServer(Server):
    def __init__(self, block='', config='', *flags, path=None, **how):
        self.path = path or folder() / 'nats.sock'
        super().__init__(WIREBIRD, *flags, workers=2, **how,
                         config=f'unix_socket {{ path: "{self.path}"\n{block} }}\n{config}')

    def has_rings(self):
        return 'wirebird-rings' in pathlib.Path(f'/proc/{self.child.pid}/maps').read_text()
