"""NKeys and tokens from libsodium. The tests' JavaScript library needs a minute for 10,000."""

import base64
import binascii
import ctypes
import ctypes.util
import json
import time
from collections.abc import Mapping

SODIUM = ctypes.CDLL(ctypes.util.find_library('sodium'))
USER_LIMITS = dict.fromkeys(('subs', 'payload', 'data'), -1)
ACCOUNT_LIMITS = USER_LIMITS | {'conn': -1, 'leaf': -1, 'imports': -1, 'exports': -1,
                                'wildcards': True}


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip('=')


class Key:
    """A new key pair of an 'operator', an 'account' or a 'user'."""

    def __init__(self, role: str) -> None:
        self.role = role
        public, self.secret = ctypes.create_string_buffer(32), ctypes.create_string_buffer(64)
        SODIUM.sodium_init()
        SODIUM.crypto_sign_keypair(public, self.secret)
        raw = bytes([(ord(role[0]) - ord('a')) << 3]) + public.raw
        checksum = binascii.crc_hqx(raw, 0).to_bytes(2, 'little')
        self.public = base64.b32encode(raw + checksum).decode()

    def sign(self, text: str) -> str:
        signature = ctypes.create_string_buffer(64)
        SODIUM.crypto_sign_detached(signature, None, text.encode(), ctypes.c_ulonglong(len(text)),
                                    self.secret)
        return base64url(signature.raw)

    def issue(self, subject: 'Key', **nats: object) -> str:
        return self.token(subject.public, subject.role, nats)

    def token(self, subject: str, kind: str, nats: Mapping[str, object], **top: object) -> str:
        """`subject` is a public key, and `top` has further claims beside `nats`."""
        claims = {'jti': subject[:52], 'iat': int(time.time()), 'iss': self.public, 'name': kind,
                  'sub': subject, 'nats': {**nats, 'type': kind, 'version': 2}, **top}
        text = '.'.join(base64url(json.dumps(part, separators=(',', ':')).encode())
                        for part in ({'typ': 'JWT', 'alg': 'ed25519-nkey'}, claims))
        return text + '.' + self.sign(text)
