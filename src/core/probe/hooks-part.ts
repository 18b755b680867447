/**
 * The part of the probe that calls `test_connection` on the connections' hooks, or else checks that their ports are open.
 *
 * Each attempt runs in a forked process with its own process group, which is killed on timeout. A hook can access only
 * the connection under test. Its message may contain a secret, so only the number of a matching pattern is reported.
 */
export const HOOKS_PART: string = String.raw`
import functools, importlib, json, math, os, re, select, shutil, signal, socket, tempfile, time

IDENTITY = re.compile(
    r"(?!PGSSLROOTCERT$|AWS_CA_BUNDLE$)(PG[A-Z]+|(MYSQL|AWS|AZURE|ARM|GOOGLE|CLOUDSDK|VAULT|BAO|PLENUM|XDG|AIRFLOW__SECRETS_)_.*"
    r"|.*_(TOKEN|API_KEY|PASSWORD|SECRET)|SSH_AUTH_SOCK|KUBECONFIG|NETRC)"
)

def load_providers():
    try:
        from airflow.sdk.providers_manager_runtime import ProvidersManagerTaskRuntime as Providers
    except ImportError:
        from airflow.providers_manager import ProvidersManager as Providers
    return Providers()

def http_hook(build, name, path, exchanges):
    """Its test sends GET, and follows no redirect to another origin, which would get the headers of extra."""
    from urllib.parse import urljoin
    from requests import Session
    from requests.adapters import HTTPAdapter
    from urllib3.util import parse_url
    find_target, send = Session.get_redirect_target, HTTPAdapter.send

    def origin(url):
        parts = parse_url(url)
        return parts.scheme, parts.host, parts.port or {"http": 80, "https": 443}.get(parts.scheme)

    def own_target(session, response):
        target = find_target(session, response)
        target = target and urljoin(response.url, target)
        return target if target and origin(target) == origin(response.url) else None

    def record(adapter, request, **options):
        response = send(adapter, request, **options)
        exchanges.append((request, options, response.status_code))
        return response

    Session.get_redirect_target, HTTPAdapter.send = own_target, record
    hook = build(method="GET", http_conn_id=name)
    hook.run = functools.partial(hook.run, path)
    return hook

def anonymous_status(request, options, plain_header):
    """Repeats a request without its credentials. Returns None if there is no response."""
    from requests import RequestException
    from requests.adapters import HTTPAdapter
    for name in [name for name in request.headers if not re.search(plain_header, name, re.I)]:
        del request.headers[name]
    try:
        return HTTPAdapter().send(request, **{**options, "cert": None}).status_code
    except RequestException:
        return None

def find_hook(connection, order):
    """Returns what call_hook needs, or the reason why no hook can test the connection."""
    kind = re.sub(r"^postgres(ql)?\+\w+$", "postgres", connection.conn_type or "")
    try:
        info = load_providers().hooks[kind]
        module, _, hook = info.hook_class_name.rpartition(".")
        build = getattr(importlib.import_module(module), hook)
    except Exception:
        return {"kind": "no-provider"}
    tester = next((one.__name__ for one in build.__mro__ if "test_connection" in vars(one)), None)
    if tester is None:
        return {"kind": "no-method", "hook": hook}
    if kind == "http":
        make = lambda exchanges: http_hook(build, connection.conn_id, order["httpPath"], exchanges)
    elif tester in order["skipped"]:
        return {"kind": "skipped", "hook": tester}
    else:
        make = lambda _: build(**{info.connection_id_attribute_name: connection.conn_id})
    return {"kind": "usable", "type": kind, "hook": hook, "tester": tester, "make": make}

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

def call_hook(connection, found, order, scratch):
    asked, exchanges, more = set(), [], {}
    if order["isolated"]:
        drop_identity(scratch)
    serve_only(connection, asked)
    try:
        hook = found["make"](exchanges)
        # SSHHook pauses between its attempts for so long that the time limit would hide the cause of a failure.
        if hasattr(hook, "conn_retry_attempts"):
            hook.conn_retry_attempts = 1
        passed, message = hook.test_connection()
        if passed is True and found["type"] == "postgres":
            more["usedPassword"] = used_password(hook)
    except Exception as error:
        passed, message = False, error
    if asked - {connection.conn_id} or (passed is True and not asked):
        return {"kind": "other-connection"}
    if exchanges:
        request, options, more["status"] = exchanges[-1]
        if 200 <= more["status"] < 300 and not order["isolated"]:
            more["anonymous"] = anonymous_status(request, options, order["plainHeader"])
    if passed is True:
        return {"kind": "passed", "tester": found["tester"], **more}
    matches = (index for index, pattern in enumerate(order["patterns"]) if re.search(pattern, str(message)[:2000], re.I))
    return {"kind": "failed", "pattern": next(matches, None), **more}

def open_port(host, port):
    try:
        socket.create_connection((host, port)).close()
    except (socket.gaierror, UnicodeError):
        return {"kind": "dns"}
    except OSError as error:
        return {"kind": "timeout" if isinstance(error, (TimeoutError, socket.timeout)) else "refused"}
    return {"kind": "open"}

def start_attempt(attempt, timeout):
    reading, writing = os.pipe()
    pid = os.fork()
    if pid == 0:
        try:
            os.setpgid(0, 0)
            os.dup2(1, answers.fileno())
            for name in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGALRM):
                signal.signal(name, signal.SIG_DFL)
            # Ends the attempt even if the parent is killed.
            signal.alarm(math.ceil(timeout) + 5)
            os.write(writing, json.dumps(attempt()).encode())
        finally:
            os._exit(0)
    os.close(writing)
    return reading, pid

def end_attempt(pid):
    for kill in (os.kill, os.killpg):
        try:
            kill(pid, signal.SIGKILL)
        except (ProcessLookupError, PermissionError):
            pass
    os.waitpid(pid, 0)

def run_attempts(attempts, order):
    """Calls each function of a dict in a process of its own, and returns the results under the same keys."""
    waiting, running, results = list(attempts.items()), {}, {}
    cleanups.append(lambda: [end_attempt(pid) for pid, *_ in list(running.values())])
    while waiting or running:
        while waiting and len(running) < order["concurrency"]:
            name, attempt = waiting.pop(0)
            pipe, pid = start_attempt(attempt, order["timeout"])
            running[pipe] = pid, name, time.monotonic() + order["timeout"]
        soonest = min(deadline for *_, deadline in running.values())
        ready, _, _ = select.select(list(running), [], [], max(0, soonest - time.monotonic()))
        now = time.monotonic()
        for pipe, (pid, name, deadline) in list(running.items()):
            if pipe in ready:
                results[name] = json.loads(os.read(pipe, 65536) or '{"kind": "failed"}')
            elif deadline <= now:
                results[name] = {"kind": "timeout"}
            else:
                continue
            del running[pipe]
            end_attempt(pid)
            os.close(pipe)
    return results

def connection_to_test(test, connections, key):
    """Returns None for other values than Vault's: the user has not agreed to them, and old ones can lock an account."""
    if "fields" in test:
        from airflow.sdk.definitions.connection import Connection
        return Connection(conn_id=test["id"], **test["fields"])
    found = connections.get(test["id"])
    return found if "digests" not in test or digests_of(key, "connection", found) == test["digests"] else None

def extend(order, connections):
    from airflow.configuration import conf
    if not re.search("Local|Sequential|Debug", conf.get("core", "executor")):
        say(kind="remote-executor")
        if order["isScheduler"]:
            return
    scratch = None
    if order["isolated"]:
        scratch = tempfile.mkdtemp(prefix="plenum-hooks-")
        cleanups.append(lambda: shutil.rmtree(scratch, ignore_errors=True))
    results, calls, addresses = {}, {}, {}
    for test in order["tests"]:
        name, connection = test["id"], connection_to_test(test, connections, order["key"])
        if connection is not None:
            addresses[name] = test["address"]
            results[name] = find_hook(connection, order) if test["callsHook"] else {"kind": "not-called"}
            if results[name]["kind"] == "usable":
                calls[name] = functools.partial(call_hook, connection, results[name], order, scratch)
    for name, result in run_attempts(calls, order).items():
        results[name] = {"hook": results[name]["hook"], **result}

    # Plenum's built-in tests follow an isolated run, so there the port only explains a hook's failure.
    unproven = {name for name in (calls if order["isolated"] else results) if results[name]["kind"] != "passed"}
    ports = run_attempts({name: functools.partial(open_port, **addresses[name]) for name in unproven if addresses[name]}, order)
    for name, result in results.items():
        say(kind="hook", id=name, result={**result, "port": ports.get(name, {}).get("kind")})
`
