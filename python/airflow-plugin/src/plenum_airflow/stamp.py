"""Lets the probe tell that a running process has an old value. /proc shows only what a process was started with."""

from __future__ import annotations

import hashlib
import hmac
import json
import os

MFD_CLOEXEC = 1


def digest(salt: str, text: str) -> str:
    return hmac.new(bytes.fromhex(salt), text.encode(errors="replace"), hashlib.sha256).hexdigest()


def memory_file(name: str) -> int | None:
    """Returns None on a system without such files, such as macOS."""
    if hasattr(os, "memfd_create"):
        return os.memfd_create(name)
    # A Python that is built for old systems, such as conda's, lacks that function although the C library has it.
    import ctypes

    create = getattr(ctypes.CDLL(None), "memfd_create", None)
    descriptor: int = create(name.encode(), MFD_CLOEXEC) if create else -1
    return descriptor if descriptor >= 0 else None


def leave_stamp(name: str, module: str, values: dict[str, str]) -> None:
    descriptor = memory_file(name)
    if descriptor is not None:
        salt = os.urandom(16).hex()
        stamp = {"module": module, "salt": salt, "digests": {key: digest(salt, text) for key, text in values.items()}}
        os.write(descriptor, json.dumps(stamp).encode())
