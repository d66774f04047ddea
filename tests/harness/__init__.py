"""What all Python system tests share. README.md shows how to write and start a test."""

from .client import Client, Message, connect, drain, repeat, settle, take_arrived
from .connection import Connection
from .programs import NEWER, OLDEST, WIREBIRD, newest, on_both
from .runner import (Skipped, cleanup, enter_own_network, folder, free_port, is_privileged, main,
                     run, started)
from .server import Server, cluster
from .waits import PATIENCE, Failure, expect, retry, wait_for
from .web import Answer, UnixConnection, ask

__all__ = [
    'NEWER', 'OLDEST', 'PATIENCE', 'WIREBIRD', 'Answer', 'Client', 'Connection', 'Failure',
    'Message', 'Server', 'Skipped', 'UnixConnection', 'ask', 'cleanup', 'cluster', 'connect',
    'drain', 'enter_own_network', 'expect', 'folder', 'free_port', 'is_privileged', 'main',
    'newest', 'on_both', 'repeat', 'retry', 'run', 'settle', 'started', 'take_arrived', 'wait_for']
