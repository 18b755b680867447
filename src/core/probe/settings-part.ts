/** The part of the probe that finds where Airflow's settings are configured. Their effective values come from Airflow. */
import { WAIT_FILE } from '../../airflow/settings.ts'

export const SETTINGS_PART: string = String.raw`
import configparser, glob, json, os, shlex, subprocess, time

class Settings:
    def __init__(self):
        expand = lambda path: os.path.expanduser(os.path.expandvars(path))
        self.home = expand(os.environ.get("AIRFLOW_HOME", "~/airflow"))
        self.file = expand(os.environ.get("AIRFLOW_CONFIG", os.path.join(self.home, "airflow.cfg")))
        self.parser = configparser.RawConfigParser(strict=False, allow_no_value=True)
        self.is_unreadable = os.path.isfile(self.file) and not self.parser.read(self.file, encoding="utf-8")

    def find(self, section, option):
        """Returns the suffix of the option ("", "_cmd" or "_secret"), where it is set, and its value."""
        for suffix in ("", "_cmd", "_secret"):
            name = ("AIRFLOW__%s__%s%s" % (section, option, suffix)).upper()
            if os.environ.get(name):
                return suffix, name, os.environ[name]
        for suffix in ("", "_cmd", "_secret"):
            text = self.parser.get(section, option + suffix, fallback=None)
            if text:
                return suffix, "[%s] %s%s in %s" % (section, option, suffix, self.file), text
        return None, None, None

    def place(self, section, option):
        return self.find(section, option)[1]

def kwargs_fault(suffix, _place, text):
    """Airflow continues without kwargs if it cannot read them, so its own error does not show the cause."""
    try:
        if suffix == "_cmd":
            text = subprocess.check_output(shlex.split(text))
        return None if isinstance(json.loads(text or "{}"), dict) else "kwargs-json"
    except (OSError, subprocess.CalledProcessError):
        return "kwargs-command"
    except ValueError:
        return "kwargs-json"

COMPONENTS = {"scheduler", "worker", "triggerer", "dag-processor", "api-server", "api_server", "webserver", "standalone"}
# setproctitle may cut off the last character.
COMPONENTS |= {name[:-1] for name in COMPONENTS}

def read_proc(path):
    with open(path, errors="replace") as file:
        return file.read()

def component_processes():
    """Yields the folder in /proc of each running Airflow component."""
    for process in glob.glob("/proc/[0-9]*/"):
        try:
            words = [os.path.basename(word) for word in read_proc(process + "cmdline").replace("\0", " ").split()]
        except OSError:
            continue  # The process has ended.
        if "[celeryd:" in words or (COMPONENTS.intersection(words) and {"airflow", "entrypoint"}.intersection(words)):
            yield process

def start_times(names):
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

def changed_files(settings, suffix, place, text):
    """Returns the files with the backend's kwargs that changed after Airflow started. Airflow reads them only once."""
    if place is None:
        return []
    files = [] if place in os.environ else [settings.file]
    if suffix == "_cmd":
        files += [word for word in shlex.split(text)[1:] if os.path.isfile(word) and not word.endswith("/${WAIT_FILE}")]
    started = min(start_times(("AIRFLOW_HOME", "AIRFLOW_CONFIG", place)), default=float("inf"))
    # A process takes more than a second to get to its settings.
    return [file for file in files if os.path.getmtime(file) > started + 1]

def proxy_for(url, given):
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

def variables_in_place_of(given):
    return [name for kwarg, names in KWARG_VARIABLES.items() if kwarg not in given for name in names if os.environ.get(name)]
`
