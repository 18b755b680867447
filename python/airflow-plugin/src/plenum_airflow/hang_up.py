"""Recognises a load balancer that has no node to pass a connection to. Python reports that as a TLS error."""

from __future__ import annotations

import ssl

HUNG_UP = "is sealed or down: the load balancer or server closed the connection"


def is_hang_up(error: BaseException | None) -> bool:
    while error is not None and not isinstance(error, (ssl.SSLEOFError, ssl.SSLZeroReturnError, ConnectionResetError)):
        error = error.__context__
    return error is not None
