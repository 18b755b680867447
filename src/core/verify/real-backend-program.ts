/**
 * A Python program that queries the secrets backend of a real Airflow installation, the same way that tasks do.
 *
 * Invariants: the program never outputs a secret value, only keyed digests. It reads the key from standard input. If an
 * error message could include a value, only the error's class is printed. The program writes nothing to Airflow's
 * folders.
 *
 * Python may be running in a container through a wrapper script, so the program inspects its own environment variables
 * instead of relying on Plenum's. It applies Plenum's settings only if Airflow has no secrets backend configured.
 *
 * Digests match `base/sensitive/fingerprint.ts`: HMAC-SHA-256 of JSON text, with keys in code-unit order and numbers in
 * ECMAScript format.
 */
/** The prefix of the program's result lines, which separates them from Airflow's own output on stdout. */
export const ANSWER_MARK = 'plenum-answer:'

export const REAL_BACKEND_PROGRAM: string = String.raw`
import sys
# The current folder may be a hub with a folder "airflow", which Python would import.
sys.path[:] = [path for path in sys.path if path]
import builtins, configparser, hashlib, hmac, inspect, io, json, os, re, tempfile
from decimal import Decimal
from importlib.metadata import version
from urllib.parse import urlsplit

def say(**line):
    sys.__stdout__.write("\n${ANSWER_MARK}" + json.dumps(line) + "\n")
    sys.__stdout__.flush()

def number(value):
    if isinstance(value, int) and abs(value) <= 2**53:
        return str(value)
    sign, digits, exponent = Decimal(repr(float(value))).normalize().as_tuple()
    text = "".join(map(str, digits))
    if text == "0":
        return "0"
    point = len(text) + exponent
    if 0 < point <= 21:
        body = text.ljust(point, "0") if exponent >= 0 else text[:point] + "." + text[point:]
    elif -6 < point <= 0:
        body = "0." + "0" * -point + text
    else:
        mantissa = text[0] + ("." + text[1:] if len(text) > 1 else "")
        body = mantissa + ("e+" if point > 0 else "e-") + str(abs(point - 1))
    return ("-" if sign else "") + body

def string(value):
    text = json.dumps(value, ensure_ascii=False)
    return re.sub("[\ud800-\udfff]", lambda found: "\\u%04x" % ord(found.group()), text)

def canonical(value):
    if value is None or isinstance(value, bool):
        return json.dumps(value)
    if isinstance(value, (int, float)):
        return number(value)
    if isinstance(value, str):
        return string(value)
    if isinstance(value, list):
        return "[" + ",".join(map(canonical, value)) + "]"
    keys = sorted(value, key=lambda key: key.encode("utf-16-be", "surrogatepass"))
    return "{" + ",".join(string(key) + ":" + canonical(value[key]) for key in keys) + "}"

class Settings:
    """Finds where each Airflow setting is configured. The effective values come from Airflow itself."""

    def __init__(self, scratch):
        home = self.expand(os.environ.get("AIRFLOW_HOME", "~/airflow"))
        self.file = self.expand(os.environ.get("AIRFLOW_CONFIG", os.path.join(home, "airflow.cfg")))
        self.parser = configparser.RawConfigParser(strict=False, allow_no_value=True)
        if os.path.isfile(self.file):
            self.parser.read(self.file, encoding="utf-8")
        else:
            # Otherwise Airflow would create a configuration file at that path.
            os.environ["AIRFLOW_CONFIG"] = os.path.join(scratch, "airflow.cfg")
        if not os.path.isdir(home):
            os.environ["AIRFLOW_HOME"] = scratch
        os.environ["AIRFLOW__LOGGING__BASE_LOG_FOLDER"] = os.path.join(scratch, "logs")

    @staticmethod
    def expand(path):
        return os.path.expanduser(os.path.expandvars(path))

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

def own_backend():
    """Returns the backend that a task would use, its keyword arguments, and whether it is a VaultBackend."""
    from airflow.providers.hashicorp.secrets.vault import VaultBackend
    try:
        from airflow.sdk.configuration import get_custom_secret_backend
        from airflow.sdk.definitions.connection import Connection
    except ImportError:
        from airflow.configuration import get_custom_secret_backend
        Connection = None
    given = {}
    build = VaultBackend.__init__

    def note(self, *args, **kwargs):
        given.update(kwargs)
        build(self, *args, **kwargs)

    VaultBackend.__init__ = note
    knows_workers = "worker_mode" in inspect.signature(get_custom_secret_backend).parameters
    backend = get_custom_secret_backend(**({"worker_mode": True} if knows_workers else {}))
    if Connection is not None and hasattr(backend, "_set_connection_class"):
        backend._set_connection_class(Connection)
    return backend, given, isinstance(backend, VaultBackend)

def proxy_for(url, given):
    """Returns the environment variable that routes requests for this URL through a proxy."""
    from requests.utils import get_environ_proxies, select_proxy
    proxy = None if given.get("proxies") else select_proxy(url, get_environ_proxies(url))
    names = (name for name, value in os.environ.items() if name.lower().endswith("_proxy") and value == proxy)
    return next(names, None)

def lost_options(settings, backend, declared):
    """Yields the _secret settings that the backend cannot resolve. Airflow falls back to a default for them."""
    for section, option in sorted(airflow.configuration.conf.sensitive_config_values):
        suffix, place, key = settings.find(section, option)
        if suffix != "_secret" or section + "." + option in declared:
            continue
        try:
            found = backend.get_config(key)
        except Exception:
            found = None
        if found is None:
            yield place

TAKEN = {
    "url": ("VAULT_ADDR",),
    "verify": ("VAULT_CACERT", "VAULT_CAPATH", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"),
    "cert": ("VAULT_CLIENT_CERT", "VAULT_CLIENT_KEY"),
}

def serve_token(path, jwt):
    """Serves the token from memory: the provider reads it only from a file, but it must not be written to disk."""
    open_file = builtins.open
    builtins.open = lambda file, *args, **kwargs: io.StringIO(jwt) if file == path else open_file(file, *args, **kwargs)

def main():
    order = json.load(sys.stdin)
    if "token" in order:
        serve_token(**order["token"])
    key = bytes.fromhex(order["key"])

    def digest(value):
        return hmac.new(key, canonical(value).encode("utf-8"), hashlib.sha256).hexdigest()

    with tempfile.TemporaryDirectory(prefix="plenum-airflow-") as scratch:
        ask(order, digest, Settings(scratch))

def ask(order, digest, settings):
    if not settings.place("workers", "secrets_backend") and not settings.place("secrets", "backend"):
        os.environ.update(order["settings"])
    section, prefix = ("workers", "secrets_") if settings.place("workers", "secrets_backend") else ("secrets", "")
    places = {
        "backendFrom": settings.place(section, prefix + "backend"),
        "kwargsFrom": settings.place(section, prefix + "backend_kwargs"),
    }
    # Airflow 3: import the same modules that servers and tasks import.
    os.environ.setdefault("_AIRFLOW_PROCESS_CONTEXT", "server")
    # Hide the _SECRET variables at first: Airflow resolves them at startup and would fail before the cause is known.
    late = {name: os.environ.pop(name) for name in list(os.environ) if re.fullmatch("AIRFLOW__.+_SECRET", name)}
    try:
        # This import already creates the backend once, so it can raise the errors of the backend.
        global airflow
        import airflow.configuration
        os.environ.update(late)
        backend, given, is_vault = own_backend()
        say(kind="versions", airflow=version("apache-airflow"), provider=version("apache-airflow-providers-hashicorp"))
    except ImportError as error:
        say(kind="broken", reason=str(error), **places)
        return
    except Exception as error:
        say(kind="broken", reason=type(error).__name__, **places)
        return
    url = given.get("url") or os.environ.get("VAULT_ADDR") or "http://localhost:8200"
    written = order["kwargs"]
    say(
        kind="asked",
        backend=type(backend).__module__ + "." + type(backend).__qualname__,
        isVault=is_vault,
        differing=[name for name in sorted({*written, *given}) if name not in given or digest(given[name]) != written.get(name)],
        host=urlsplit(url).hostname,
        proxy=proxy_for(url, given),
        variables=[name for kwarg, names in TAKEN.items() if kwarg not in given for name in names if os.environ.get(name)],
        lostOptions=list(lost_options(settings, backend, {lookup["id"] for lookup in order["lookups"]})),
        **places,
    )

    def connection(name):
        found = backend.get_connection(conn_id=name)
        if found is None:
            return None
        fields = {field: getattr(found, field) for field in ("conn_type", "description", "host", "login", "password", "schema", "port")}
        fields["extra"] = json.loads(found.extra) if found.extra else None
        return {field: digest(value) for field, value in fields.items() if value not in (None, "", {})}

    def variable(name):
        found = backend.get_variable(key=name)
        return None if found is None else {"value": digest(found)}

    def option(name):
        found = airflow.configuration.conf.get(*name.split(".", 1), fallback=None)
        return None if found is None else {"value": digest(found)}

    asks = {"connection": connection, "variable": variable, "option": option}
    for lookup in order["lookups"]:
        kind, name = lookup["kind"], lookup["id"]
        try:
            say(kind=kind, id=name, digests=asks[kind](name))
        except Exception as error:
            say(kind=kind, id=name, error=type(error).__name__)

main()
`
