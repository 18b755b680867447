"""Observes what a test does with a connection's secrets, and stops unsafe requests before they are written. It never
logs in with a wrong secret, which could lock the account.

It sees Python's sockets, HMACs, private keys, SSH logins and the arguments of some compiled drivers. It guards
against mistakes, and is no sandbox.
"""

from __future__ import annotations

import base64
import contextlib
import functools
import hmac
import importlib
import io
import json
import re
import socket
import ssl
import sys
import types
import urllib.parse
import urllib.request
import zlib
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from typing import Any, TextIO

DRIVERS = {"postgres": ("psycopg2", "psycopg"), "mysql": ("MySQLdb",), "snowflake": ("snowflake.connector",)}
KEY_LOADERS = "cryptography.hazmat.primitives.serialization"
ENCODED = re.compile(rb"[\w+/-]{4,}")


class Stopped(BaseException):
    """Not an Exception, so that no library retries the request."""


def import_watched(kind: str) -> None:
    for name in (KEY_LOADERS, *DRIVERS.get(kind, ()), *(["paramiko"] if kind in ("ssh", "sftp") else [])):
        # The hook's own import reports a missing or broken driver.
        with contextlib.suppress(Exception):
            importlib.import_module(name)


def intercept(owner: object, names: str, around: Callable[..., Any]) -> None:
    def replace(original: Callable[..., Any]) -> Callable[..., Any]:
        return functools.wraps(original)(lambda *args, **kwargs: around(original, *args, **kwargs))

    for name in names.split():
        if hasattr(owner, name):
            original = getattr(owner, name)
            setattr(owner, name, replace(original))
            # A module that is already loaded may have its own name for the function.
            for module in list(sys.modules.values()) if isinstance(owner, types.ModuleType) else ():
                if type(module) is types.ModuleType:
                    vars(module).update(
                        {alias: getattr(owner, name) for alias, one in vars(module).items() if one is original}
                    )


def decodings(run: bytes) -> Iterator[bytes]:
    with contextlib.suppress(ValueError):
        yield base64.urlsafe_b64decode(run + b"==")
    with contextlib.suppress(ValueError):
        yield bytes.fromhex(run.decode())


def readings(data: str | bytes | bytearray | memoryview) -> bytes:
    """Returns the data together with what it contains in the usual encodings."""
    data = data.encode(errors="replace") if isinstance(data, str) else bytes(data or b"")
    with contextlib.suppress(zlib.error):
        data = zlib.decompress(data, 31)
    plain, form = (urllib.parse.unquote_to_bytes(one) for one in (data, data.replace(b"+", b" ")))
    return b"\n".join([data, plain, form, *(one for run in ENCODED.findall(plain) for one in decodings(run))])


def pattern_of(value: str) -> re.Pattern[bytes]:
    value = value.strip()
    forms = {
        value.encode(errors="replace"),
        json.dumps(value)[1:-1].encode(),
        value.encode("latin-1", "backslashreplace"),
    }
    unwrapped = "".join(value.splitlines()).encode(errors="replace")
    if len(unwrapped) >= 16 and ENCODED.fullmatch(unwrapped.rstrip(b"=")):
        forms.update(one.strip() for one in decodings(unwrapped))
    # Google's key file.
    with contextlib.suppress(ValueError, LookupError, TypeError, AttributeError):
        forms.add(json.loads(value)["private_key"].strip().encode())
    either = b"|".join(map(re.escape, filter(None, forms)))
    return re.compile(either if len(value) >= 8 else rb"(?<![\w.-])(?:%s)(?![\w.-])" % either)


def field_pattern(value: object, spans: list[list[int]]) -> re.Pattern[bytes]:
    """A URL is not sent in one piece, so its keys match too."""
    keys = [value[start : start + length] for start, length in spans] if isinstance(value, str) else []
    texts = [str(value), *filter(str.strip, [*keys, *map(urllib.parse.unquote, keys)])]
    return re.compile(b"|".join(pattern_of(text).pattern for text in texts))


@dataclass
class Exchange:
    # None for a protocol other than HTTP.
    method: bytes | None
    target: str
    origin: str
    headers: dict[str, str]
    context: ssl.SSLContext | None
    is_diverted: bool
    names: set[str] = field(default_factory=set)
    status: int = 0


class SecretWatch:
    def __init__(self, connection: Any, test: dict[str, Any]) -> None:
        fields: Any = {"host": connection.host, "password": connection.password, "extra": connection.extra_dejson}
        self.patterns = {
            name: field_pattern(functools.reduce(dict.get, keys, fields), test.get("urlKeys", {}).get(name, []))
            for name, keys in test["secrets"].items()
        }
        self.test, self.login = test, str(connection.login or "").strip()
        # Signatures and public keys, each with the secrets behind it.
        self.derived: dict[bytes, set[str]] = {}
        self.keys: dict[bytes, set[str]] = {}
        self.accepted: set[str] = set()
        self.exchanges: list[Exchange] = []
        self.current: dict[object, Exchange] = {}
        self.stopped: str | None = None

    def literal(self, text: bytes) -> set[str]:
        return {name for name, pattern in self.patterns.items() if pattern.search(text)}

    def behind(self, *values: object) -> set[str]:
        text = b"\n".join(readings(one) for one in values if isinstance(one, (str, bytes, bytearray, memoryview)))
        return self.literal(text).union(*(names for value, names in list(self.derived.items()) if value in text))

    def derive(self, value: str | bytes, names: set[str] | None) -> str | bytes:
        if names:
            self.derived[bytes.fromhex(value) if isinstance(value, str) else value] = names
        return value

    def install(self, kind: str) -> None:
        self.watch_sockets()
        self.watch_hmac()
        self.watch_keys()
        self.watch_ssh()
        self.watch_drivers(kind)

    def sending(self, channel: object, data: bytes) -> None:
        is_plain = isinstance(channel, socket.socket) and not isinstance(channel, ssl.SSLSocket)
        line = re.match(rb"([A-Z]+) (\S+) HTTP/1\.[01]\r\n", data)
        if line or channel not in self.current:
            head = data.partition(b"\r\n\r\n")[0].decode("latin-1") if line else ""
            headers = {name.lower(): value for name, value in re.findall(r"\r\n([^:]+): ?([^\r]*)", head)}
            scheme = "http" if is_plain else "https"
            origin = f"{scheme}://{headers.get('host')}"
            last = next((one for one in reversed(self.exchanges) if one.method not in (None, b"CONNECT")), None)
            self.current[channel] = Exchange(
                method=line[1] if line else None,
                target=line[2].decode("latin-1") if line else "",
                origin=origin,
                headers=headers,
                context=getattr(channel, "context", None),
                is_diverted=bool(last and last.status // 100 == 3 and (last.is_diverted or last.origin != origin)),
            )
            self.exchanges.append(self.current[channel])
        exchange, clear = self.current[channel], self.literal(readings(data))
        faults = {
            "signing": clear & set(self.test["withheld"]),
            "redirect": exchange.method and exchange.is_diverted and clear,
            "plain": exchange.method and is_plain and not self.test["allowsPlain"] and clear,
        }
        self.stopped = self.stopped or next((cause for cause, names in faults.items() if names), None)
        if self.stopped:
            raise Stopped()
        exchange.names |= self.behind(data)

    def watch_sockets(self) -> None:
        def send(original: Any, channel: object, data: Any, *args: Any, **kwargs: Any) -> Any:
            is_list = original.__name__ == "sendmsg"
            data = list(data) if is_list else data
            self.sending(channel, b"".join(data) if is_list else bytes(data))
            return original(channel, data, *args, **kwargs)

        def receive(original: Any, channel: object, *args: Any, **kwargs: Any) -> Any:
            got = original(channel, *args, **kwargs)
            data = (
                got
                if isinstance(got, bytes)
                else next(one for one in (*args, *kwargs.values()) if not isinstance(one, int))[:got]
            )
            line, exchange = re.match(rb"HTTP/1\.[01] (\d{3})", bytes(data[:12])), self.current.get(channel)
            if line and exchange and exchange.status < 200:
                exchange.status = int(line[1])
            return got

        for owner, writers, readers in (
            (socket.socket, "send sendall sendmsg", "recv recv_into"),
            (ssl.SSLSocket, "send write", "read"),
            (ssl.SSLObject, "write", "read"),
            (getattr(sys.modules.get("OpenSSL.SSL"), "Connection", None), "send sendall", "recv recv_into"),
        ):
            intercept(owner, writers, send)
            intercept(owner, readers, receive)

    def watch_hmac(self) -> None:
        keyed: dict[hmac.HMAC, set[str]] = {}

        def start(original: Any, mac: hmac.HMAC, key: bytes, *args: Any, **kwargs: Any) -> None:
            keyed[mac] = self.behind(key)
            original(mac, key, *args, **kwargs)

        intercept(hmac.HMAC, "__init__", start)
        intercept(hmac.HMAC, "digest hexdigest", lambda original, mac: self.derive(original(mac), keyed.get(mac)))
        intercept(
            hmac,
            "digest",
            lambda original, key, *args, **kwargs: self.derive(original(key, *args, **kwargs), self.behind(key)),
        )

    def behind_key(self, key: Any) -> set[str]:
        loaders = sys.modules[KEY_LOADERS]
        key = loaders.load_der_private_key(key, None) if isinstance(key, bytes) else key
        return self.keys.setdefault(
            key.public_key().public_bytes(loaders.Encoding.DER, loaders.PublicFormat.SubjectPublicKeyInfo), set()
        )

    def watch_keys(self) -> None:
        def sign(original: Any, key: Any, *args: Any, **kwargs: Any) -> str | bytes:
            return self.derive(original(key, *args, **kwargs), self.behind_key(key))

        def load(original: Any, data: bytes, password: bytes | None = None, *args: Any, **kwargs: Any) -> Any:
            key = original(data, password, *args, **kwargs)
            self.behind_key(key).update(self.behind(data, password))
            # If the class is immutable, its signatures are not seen and the key counts as unused.
            with contextlib.suppress(TypeError):
                intercept(type(key), "sign", sign)
            return key

        intercept(sys.modules.get(KEY_LOADERS), "load_pem_private_key load_der_private_key", load)

    def watch_ssh(self) -> None:
        keys: dict[bytes, set[str]] = {}
        paramiko = sys.modules.get("paramiko")
        if paramiko is None:
            return

        def load(cls: Any, file_obj: TextIO, password: str | None = None) -> Any:
            text = file_obj.read()
            # Paramiko ignores the passphrase of a key that has none.
            try:
                key, password = cls(file_obj=io.StringIO(text)), None
            except paramiko.PasswordRequiredException:
                key = cls(file_obj=io.StringIO(text), password=password)
            keys.setdefault(key.asbytes(), set()).update(self.behind(text, password))
            return key

        def load_file(cls: Any, filename: str, password: str | None = None) -> Any:
            with open(filename) as file:
                return load(cls, file, password)

        def log_in(original: Any, transport: Any, *args: Any, **kwargs: Any) -> Any:
            remaining = original(transport, *args, **kwargs)
            secret: Any = args[1] if len(args) > 1 else kwargs.get("key") or kwargs.get("password")
            self.accepted |= (
                keys.get(secret.asbytes(), set())
                if isinstance(secret, paramiko.PKey)
                else self.behind(secret) & {"password"}
            )
            return remaining

        paramiko.PKey.from_private_key, paramiko.PKey.from_private_key_file = classmethod(load), classmethod(load_file)
        intercept(paramiko.Transport, "auth_publickey auth_password", log_in)

    def watch_drivers(self, kind: str) -> None:
        def connect(original: Any, *args: Any, **given: Any) -> Any:
            opened = original(*args, **given)
            if kind == "postgres" and not (opened.pgconn if hasattr(opened, "pgconn") else opened.info).used_password:
                return opened
            if kind != "snowflake":
                self.accepted |= self.behind(*args, given.get("password"), given.get("passwd"))
            elif not re.fullmatch("workload_identity|externalbrowser", given.get("authenticator") or "", re.IGNORECASE):
                # Given both a key and a password, the driver's versions differ in which one they use.
                key, others = (
                    given.get("private_key"),
                    [given[name] for name in ("token", "password") if given.get(name)],
                )
                if len(others) + bool(key) == 1:
                    self.accepted |= (
                        self.behind_key(key) if key and not isinstance(key, str) else self.behind(key, *others)
                    )
            return opened

        for module in map(sys.modules.get, DRIVERS.get(kind, ())):
            intercept(module, "connect", connect)
            if module and module.__name__ == "psycopg":
                intercept(module.Connection, "connect", connect)

    def requires_login(self, exchange: Exchange) -> bool:
        """Repeats a GET request without anything that identifies the account."""
        path, _, query = exchange.target.partition("?")
        if exchange.method not in (b"GET", b"HEAD") or self.behind(path):
            return True

        def is_neutral(text: str) -> bool:
            return not self.behind(text) and not (self.login and pattern_of(self.login).search(readings(text)))

        url = (
            (exchange.origin if path.startswith("/") else "")
            + path
            + "?"
            + "&".join(filter(is_neutral, query.split("&")))
        )
        headers = {
            name: one
            for name, one in exchange.headers.items()
            if name not in ("authorization", "cookie", "content-length") and is_neutral(one)
        }
        # This opener follows no redirect.
        opener = urllib.request.OpenerDirector()
        for handler in (
            urllib.request.ProxyHandler(),
            urllib.request.HTTPHandler(),
            urllib.request.HTTPSHandler(context=exchange.context),
        ):
            opener.add_handler(handler)
        try:
            status = opener.open(
                urllib.request.Request(url.rstrip("?"), headers=headers, method=exchange.method.decode())
            ).status
        except OSError:
            return False
        return status in (302, 303, 307, 400, 401, 403)

    def last_status(self) -> int | None:
        servers = {one.origin for one in self.exchanges if one.names}
        return next((one.status for one in reversed(self.exchanges) if one.origin in servers and one.status), None)

    def usage(self, is_controlled: bool) -> dict[str, Any]:
        """Returns the secrets that a server accepted, and whether others went to an endpoint that needs no login."""
        used = set(self.accepted)
        public: set[str] = set()
        for exchange in self.exchanges[::-1]:
            if exchange.names - used and (exchange.method is None or exchange.status // 100 == 2):
                is_public = is_controlled and exchange.method and not self.requires_login(exchange)
                (public if is_public else used).update(exchange.names)
        return {"used": sorted(used), "isPublic": bool(public - used)}

    def redact(self, text: str, others: list[str]) -> str:
        data = text[:20000].encode(errors="replace")
        for pattern in sorted([*self.patterns.values(), *map(pattern_of, others)], key=lambda one: -len(one.pattern)):
            data = pattern.sub(b"[sensitive]", data)

        def hide(found: re.Match[bytes]) -> bytes:
            return b"[sensitive]" if found[0].startswith(b"eyJ") or self.behind(found[0]) else found[0]

        return re.sub(rb"[\w+/%.~-]+", hide, data).decode(errors="replace")[:1000]
