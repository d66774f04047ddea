"""What all Python system tests share. README.md shows how to write and start a test."""

from .client import Client, Message, connect, drain, repeat, retry_login, settle, take_arrived
from .connection import Connection
from .faults import expect_end, kill_on_purpose
from .programs import NEWER, OLDEST, WIREBIRD, newest, on_both
from .runner import (Skipped, cleanup, enter_own_network, folder, foreign_address, free_port,
                     is_privileged, main, run, started)
from .server import Server, close_all, cluster
from .waits import PATIENCE, Failure, expect, retry, wait_for
from .web import Answer, UnixConnection, ask

__all__ = [
    'NEWER', 'OLDEST', 'PATIENCE', 'WIREBIRD', 'Answer', 'Client', 'Connection', 'Failure',
    'Message', 'Server', 'Skipped', 'UnixConnection', 'ask', 'cleanup', 'close_all', 'cluster',
    'connect', 'drain', 'enter_own_network', 'expect', 'expect_end', 'folder', 'foreign_address',
    'free_port', 'is_privileged', 'kill_on_purpose', 'main', 'newest', 'on_both', 'repeat', 'retry',
    'retry_login', 'run', 'settle', 'started', 'take_arrived', 'wait_for']
