"""Runs `plenum server test` and exchanges lines of JSON with it."""

import json
import shutil
import subprocess
import sysconfig
import tempfile
import threading
from contextlib import suppress
from typing import Any

PROTOCOL = 1
TIMEOUT_SECONDS = 120


class PlenumError(Exception):
    """Raised when Plenum cannot start, has stopped, or rejects a call."""


class Server:
    """The test server process. It exits when its stdin closes, so it does not outlive a killed pytest."""

    def __init__(self) -> None:
        # The wheel's command matches this plugin, and is not on PATH unless the environment is activated.
        program = shutil.which("plenum", path=sysconfig.get_path("scripts")) or shutil.which("plenum")
        if program is None:
            raise PlenumError(
                "`plenum` is not on PATH. Install Plenum as its docs/start/install.md describes, or add its folder to PATH."
            )
        self._errors = tempfile.TemporaryFile()  # noqa: SIM115
        try:
            self._process = subprocess.Popen(
                [program, "server", "test"],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=self._errors,
                # Only pytest receives Ctrl-C, so fixtures can still use the server while they clean up.
                start_new_session=True,
            )
        except OSError as error:
            self._errors.close()
            raise PlenumError(f"Cannot start {program}: {error}") from None
        greeting = self._exchange(b"")
        if greeting is not None and greeting.get("protocol") == PROTOCOL:
            return
        ending = self._stop()
        if greeting is not None:
            raise PlenumError(f"{program} does not match this pytest-plenum. Install both from the same release.")
        if self._process.returncode == 2:
            raise PlenumError(f"{program} is too old: it has no `plenum server test`. Upgrade Plenum.")
        raise PlenumError(f"`{program} server test` did not start: it {ending}")

    @property
    def is_running(self) -> bool:
        return self._process.poll() is None

    def call(self, name: str, argument: object = None) -> Any:
        __tracebackhide__ = True
        request = json.dumps({"call": name, "argument": argument}, allow_nan=False)
        response = self._exchange(f"{request}\n".encode())
        if response is None:
            raise PlenumError(f"Plenum's test server has stopped: it {self._stop()}")
        if "error" in response:
            raise PlenumError(response["error"])
        return response["result"]

    def close(self) -> None:
        self._stop()

    def _exchange(self, request: bytes) -> dict[str, Any] | None:
        """Sends a request and returns the response, or None if the process does not respond."""
        stdin, stdout = self._process.stdin, self._process.stdout
        if stdin is None or stdout is None or stdin.closed:
            return None
        watchdog = threading.Timer(TIMEOUT_SECONDS, self._process.kill)
        watchdog.start()
        try:
            stdin.write(request)
            stdin.flush()
            response = json.loads(stdout.readline())
        except (BrokenPipeError, ValueError):
            return None
        except BaseException:
            # Stop the server, because the next call would otherwise receive the interrupted call's response.
            self._stop()
            raise
        finally:
            watchdog.cancel()
            watchdog.join()
        return response if isinstance(response, dict) else None

    def _stop(self) -> str:
        """Stops the process and returns a description of how it exited."""
        process = self._process
        for stream in filter(None, (process.stdin, process.stdout)):
            with suppress(BrokenPipeError):
                stream.close()
        try:
            status = process.wait(5)
        except subprocess.TimeoutExpired:
            # Closing stdin may not be enough: a process forked by a test also holds it open.
            process.kill()
            status = process.wait()
        errors = ""
        if not self._errors.closed:
            with self._errors:
                self._errors.seek(0)
                errors = self._errors.read().decode(errors="replace")
        ending = f"was killed by signal {-status}" if status < 0 else f"exited with status {status}"
        return f"{ending}\n{errors}".strip()
