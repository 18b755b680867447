/**
 * The Python program that looks up connections with Airflow's VaultBackend and calls `test_connection` on their hooks.
 *
 * Airflow is imported once, with an empty temporary home, so no airflow.cfg, plugins, local settings or database are
 * used. Each test runs in a forked process with its own process group, which is killed on timeout. A hook can access
 * only the connection under test, and none of the user's own credential files.
 *
 * Invariant: output from Airflow and the hooks is discarded. A hook's result message may contain a secret, so it is
 * sent only to Plenum, which classifies it.
 */
export const ANSWER_MARK = 'plenum-answer:'

export const HOOK_PROGRAM: string = String.raw`
import sys
sys.path[:] = [path for path in sys.path if path]
import functools, importlib, json, math, os, re, select, shutil, signal, tempfile, time

SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)
IDENTITY = re.compile(
    r"(?!PGSSLROOTCERT$|AWS_CA_BUNDLE$)(PG[A-Z]+|(MYSQL|AWS|AZURE|ARM|GOOGLE|CLOUDSDK|VAULT|BAO|PLENUM|XDG|AIRFLOW__SECRETS_)_.*"
    r"|.*_(TOKEN|API_KEY|PASSWORD|SECRET)|SSH_AUTH_SOCK|KUBECONFIG|NETRC)"
)
answers = os.fdopen(os.dup(1), "w")
os.dup2(os.open(os.devnull, os.O_WRONLY), 1)

def say(**line):
    answers.write("\n${ANSWER_MARK}" + json.dumps(line) + "\n")
    answers.flush()

def ignore_signals():
    for number in SIGNALS:
        signal.signal(number, signal.SIG_IGN)

def stop(*_):
    ignore_signals()
    sys.exit(1)

def load_airflow(scratch):
    os.environ.update(AIRFLOW_HOME=scratch, _AIRFLOW_PROCESS_CONTEXT="server")
    from airflow.providers.hashicorp.secrets.vault import VaultBackend
    try:
        from airflow.sdk.configuration import get_custom_secret_backend
        from airflow.sdk.definitions.connection import Connection
    except ImportError:
        from airflow.configuration import get_custom_secret_backend
        from airflow.models.connection import Connection
    try:
        from airflow.sdk.providers_manager_runtime import ProvidersManagerTaskRuntime as Providers
    except ImportError:
        from airflow.providers_manager import ProvidersManager as Providers
    backend = get_custom_secret_backend()
    if not isinstance(backend, VaultBackend):
        raise LookupError()
    if hasattr(backend, "_set_connection_class"):
        backend._set_connection_class(Connection)
    return backend, Providers()

def http_hook(build, name, path):
    """Its test sends GET, and follows no redirect to another origin, which would get the headers of extra."""
    from urllib.parse import urljoin
    from requests import Session
    from urllib3.util import parse_url
    find_target = Session.get_redirect_target

    def origin(url):
        parts = parse_url(url)
        return parts.scheme, parts.host, parts.port or {"http": 80, "https": 443}.get(parts.scheme)

    def own_target(session, response):
        target = find_target(session, response)
        target = target and urljoin(response.url, target)
        return target if target and origin(target) == origin(response.url) else None

    Session.get_redirect_target = own_target
    hook = build(method="GET", http_conn_id=name)
    hook.run = functools.partial(hook.run, path)
    return hook

def prepare(backend, providers, name, order):
    """The test for a connection, or the reason why there is none."""
    try:
        connection = backend.get_connection(conn_id=name)
    except Exception:
        connection = None
    if connection is None:
        return {"kind": "not-found"}
    kind = re.sub(r"^postgres(ql)?\+\w+$", "postgres", connection.conn_type or "")
    try:
        info = providers.hooks[kind]
        module, _, hook = info.hook_class_name.rpartition(".")
        build = getattr(importlib.import_module(module), hook)
    except Exception:
        return {"kind": "no-provider"}
    tester = next((one.__name__ for one in build.__mro__ if "test_connection" in vars(one)), None)
    if tester is None:
        return {"kind": "no-method", "hook": hook}
    if kind == "http":
        make = lambda: http_hook(build, name, order["httpPath"])
    elif tester in order["skipped"]:
        return {"kind": "skipped", "hook": tester}
    else:
        make = lambda: build(**{info.connection_id_attribute_name: name})
    return {"kind": "test", "type": kind, "hook": hook, "tester": tester, "connection": connection, "make": make}

def drop_identity(scratch):
    authorities = os.path.expanduser("~/.postgresql/root.crt")
    if os.path.isfile(authorities):
        os.environ.setdefault("PGSSLROOTCERT", authorities)
    for name in [name for name in os.environ if IDENTITY.fullmatch(name)]:
        del os.environ[name]
    # Each test gets its own copy of known_hosts, because a hook may add a key that would let another test pass.
    home, known_hosts = tempfile.mkdtemp(dir=scratch), os.path.expanduser("~/.ssh/known_hosts")
    if os.path.isfile(known_hosts) and os.access(known_hosts, os.R_OK):
        os.mkdir(os.path.join(home, ".ssh"))
        shutil.copyfile(known_hosts, os.path.join(home, ".ssh", "known_hosts"))
    absent = os.path.join(scratch, "absent")
    os.environ.update(HOME=home, PGPASSFILE=absent, PGSSLCERT=absent, KRB5CCNAME=absent, AWS_EC2_METADATA_DISABLED="true")

def serve_only(connection, asked):
    def get(cls, conn_id, *args, **kwargs):
        asked.add(conn_id)
        if conn_id != connection.conn_id:
            raise LookupError("another connection")
        return connection

    async def get_later(cls, conn_id, *args, **kwargs):
        return get(cls, conn_id)

    getters = {"get": get, "async_get": get_later, "get_connection_from_secrets": get}
    for module in ("airflow.models.connection", "airflow.sdk.definitions.connection"):
        owner = getattr(sys.modules.get(module), "Connection", None)
        for name, getter in getters.items():
            if hasattr(owner, name):
                setattr(owner, name, classmethod(getter))

def used_password(hook):
    opened = hook.get_conn()
    try:
        return bool((opened.pgconn if hasattr(opened, "pgconn") else opened.info).used_password)
    finally:
        opened.close()

def call(test):
    connection, asked, more = test["connection"], set(), {}
    serve_only(connection, asked)
    try:
        hook = test["make"]()
        # SSHHook pauses between its attempts for so long that the time limit would hide the cause of a failure.
        if hasattr(hook, "conn_retry_attempts"):
            hook.conn_retry_attempts = 1
        passed, message = hook.test_connection()
        if passed is True and test["type"] == "postgres":
            more["usedPassword"] = used_password(hook)
    except Exception as error:
        passed, message = False, error
    if asked - {connection.conn_id} or (passed is True and not asked):
        return {"kind": "other-connection"}
    if passed is True:
        return {"kind": "passed", "tester": test["tester"], **more}
    return {"kind": "failed", "message": str(message)[:2000]}

def start(test, timeout, scratch):
    reading, writing = os.pipe()
    pid = os.fork()
    if pid == 0:
        try:
            os.setpgid(0, 0)
            os.close(answers.fileno())
            for number in (*SIGNALS, signal.SIGALRM):
                signal.signal(number, signal.SIG_DFL)
            # Ends the test even if the parent is killed.
            signal.alarm(math.ceil(timeout) + 5)
            drop_identity(scratch)
            os.write(writing, json.dumps(call(test)).encode())
        finally:
            os._exit(0)
    os.close(writing)
    return reading, pid

def end(pid):
    for kill in (os.kill, os.killpg):
        try:
            kill(pid, signal.SIGKILL)
        except (ProcessLookupError, PermissionError):
            pass
    os.waitpid(pid, 0)

def run_all(waiting, order, scratch, running):
    while waiting or running:
        while waiting and len(running) < order["concurrency"]:
            name, test = waiting.pop(0)
            pipe, pid = start(test, order["timeout"], scratch)
            running[pipe] = pid, name, test["hook"], time.monotonic() + order["timeout"]
        soonest = min(deadline for *_, deadline in running.values())
        ready, _, _ = select.select(list(running), [], [], max(0, soonest - time.monotonic()))
        now = time.monotonic()
        for pipe, (pid, name, hook, deadline) in list(running.items()):
            if pipe in ready:
                answer = json.loads(os.read(pipe, 65536) or '{"kind": "failed", "message": ""}')
            elif deadline <= now:
                answer = {"kind": "timeout"}
            else:
                continue
            del running[pipe]
            end(pid)
            os.close(pipe)
            say(id=name, hook=hook, **answer)

def main():
    order = json.load(sys.stdin)
    for number in SIGNALS:
        signal.signal(number, stop)
    scratch, running = tempfile.mkdtemp(prefix="plenum-airflow-"), {}
    try:
        try:
            backend, providers = load_airflow(scratch)
        except Exception as error:
            return say(kind="broken", reason=type(error).__name__)
        waiting = []
        for name in order["ids"]:
            test = prepare(backend, providers, name, order)
            if test["kind"] == "test":
                waiting.append((name, test))
            else:
                say(id=name, **test)
        run_all(waiting, order, scratch, running)
    finally:
        ignore_signals()
        for pid, *_ in running.values():
            end(pid)
        shutil.rmtree(scratch, ignore_errors=True)

main()
# Airflow's exit handlers take long, and have nothing to save.
os._exit(0)
`
