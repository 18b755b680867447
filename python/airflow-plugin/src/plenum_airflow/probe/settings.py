"""Finds where Airflow's settings are configured. Their effective values come from Airflow."""

from __future__ import annotations

import configparser
import glob
import json
import os
import shlex
import subprocess
import time
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

WAIT_FILE = "wait_for_vault.py"


class Setting(NamedTuple):
    suffix: str | None
    place: str | None
    text: str


def expand(path: str) -> str:
    return os.path.expanduser(os.path.expandvars(path))


class Settings:
    def __init__(self) -> None:
        self.home = expand(os.environ.get("AIRFLOW_HOME", "~/airflow"))
        self.file = expand(os.environ.get("AIRFLOW_CONFIG", os.path.join(self.home, "airflow.cfg")))
        self.parser = configparser.RawConfigParser(strict=False, allow_no_value=True)
        self.is_unreadable = os.path.isfile(self.file) and not self.parser.read(self.file, encoding="utf-8")

    def find(self, section: str, option: str) -> Setting:
        """Returns the suffix of the option ("", "_cmd" or "_secret"), where it is set, and its value."""
        for suffix in ("", "_cmd", "_secret"):
            name = f"AIRFLOW__{section}__{option}{suffix}".upper()
            if os.environ.get(name):
                return Setting(suffix, name, os.environ[name])
        for suffix in ("", "_cmd", "_secret"):
            text = self.parser.get(section, option + suffix, fallback=None)
            if text:
                return Setting(suffix, f"[{section}] {option}{suffix} in {self.file}", text)
        return Setting(None, None, "")

    def place(self, section: str, option: str) -> str | None:
        return self.find(section, option).place


def kwargs_fault(kwargs: Setting) -> str | None:
    """Airflow continues without kwargs if it cannot read them, so its own error does not show the cause."""
    try:
        text = subprocess.check_output(shlex.split(kwargs.text)) if kwargs.suffix == "_cmd" else kwargs.text
        return None if isinstance(json.loads(text or "{}"), dict) else "kwargs-json"
    except (OSError, subprocess.CalledProcessError):
        return "kwargs-command"
    except ValueError:
        return "kwargs-json"


COMPONENTS = {
    "scheduler",
    "worker",
    "triggerer",
    "dag-processor",
    "api-server",
    "api_server",
    "webserver",
    "standalone",
}
# setproctitle may cut off the last character.
COMPONENTS |= {name[:-1] for name in COMPONENTS}


def read_proc(path: str) -> str:
    with open(path, errors="replace") as file:
        return file.read()


def component_processes(commands: set[str] = COMPONENTS) -> Iterator[str]:
    """Yields the folder in /proc of each running Airflow component."""
    for process in glob.glob("/proc/[0-9]*/"):
        try:
            words = [os.path.basename(word) for word in read_proc(process + "cmdline").replace("\0", " ").split()]
        except OSError:
            continue  # The process has ended.
        if "[celeryd:" in words or (commands.intersection(words) and {"airflow", "entrypoint"}.intersection(words)):
            yield process


def start_times(names: Sequence[str]) -> Iterator[float]:
    """Yields the start time of each running Airflow component that has our values for these environment variables."""
    for process in component_processes():
        try:
            theirs = dict(pair.partition("=")[::2] for pair in read_proc(process + "environ").split("\0")[:-1])
            is_whole = "PATH" in theirs and "" not in theirs
            # A container's main process is ours, even if setproctitle has overwritten its variables.
            if all(theirs.get(name) == os.environ.get(name) for name in names) if is_whole else process == "/proc/1/":
                ticks = int(read_proc(process + "stat").rpartition(")")[2].split()[19])
                yield time.time() - time.clock_gettime(time.CLOCK_BOOTTIME) + ticks / os.sysconf("SC_CLK_TCK")
        except OSError:
            continue  # The process has ended, or belongs to another user.


def may_miss_settings(settings: Settings) -> bool:
    """Whether Airflow may have read a file that this user cannot. Airflow ignores a file that it cannot read itself."""
    if not settings.is_unreadable:
        return False
    # In a container that starts as this user, Airflow has no other user.
    is_same_user = os.path.isdir("/proc/1") and os.stat("/proc/1").st_uid == os.getuid()
    changed = os.stat(settings.file).st_ctime
    return not is_same_user or any(started < changed for started in start_times(("AIRFLOW_HOME", "AIRFLOW_CONFIG")))


def changed_files(settings: Settings, kwargs: Setting) -> list[str]:
    """Returns the files with the backend's kwargs that changed after Airflow started. Airflow reads them only once."""
    suffix, place, text = kwargs
    if place is None:
        return []
    files = [] if place in os.environ else [settings.file]
    if suffix == "_cmd":
        files += [word for word in shlex.split(text)[1:] if os.path.isfile(word) and not word.endswith("/" + WAIT_FILE)]
    started = min(start_times(("AIRFLOW_HOME", "AIRFLOW_CONFIG", place)), default=float("inf"))
    # A process takes more than a second to get to its settings.
    return [file for file in files if os.path.getmtime(file) > started + 1]


def proxy_for(url: str, given: dict[str, Any]) -> str | None:
    """Returns the environment variable that routes requests for this URL through a proxy."""
    from requests.utils import get_environ_proxies, select_proxy

    proxy = None if given.get("proxies") else select_proxy(url, get_environ_proxies(url))
    names = (name for name, value in os.environ.items() if name.lower().endswith("_proxy") and value == proxy)
    return next(names, None)


KWARG_VARIABLES = {
    "url": ("VAULT_ADDR",),
    "verify": ("VAULT_CACERT", "VAULT_CAPATH", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"),
    "cert": ("VAULT_CLIENT_CERT", "VAULT_CLIENT_KEY"),
}


def variables_in_place_of(given: dict[str, Any]) -> list[str]:
    return [
        name for kwarg, names in KWARG_VARIABLES.items() if kwarg not in given for name in names if os.environ.get(name)
    ]
