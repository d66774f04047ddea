"""All situations. They are played in the order of these imports, which has the longest first."""

from tests.conformance.situation import SITUATIONS

from . import loss, sending, receiving, timestamps, path, half_close  # noqa: F401
from . import dialling, handshake, states, ip, neighbours  # noqa: F401


def names_of(family, words=()):
    """All names, or those that contain one of the words."""
    return [name for name in SITUATIONS[family] if not words or any(each in name for each in words)]
