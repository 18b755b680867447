/**
 * The part of the probe that calls each connection's declared test or its hook's `test_connection`, or else checks that
 * its port is open.
 *
 * Each attempt runs in a process of its own, which `attempts-part.ts` kills on timeout. A hook can access only
 * the connection under test. Its message may contain a secret, so only the number of a matching pattern is reported,
 * unless the user asked for the message.
 */
export const HOOKS_PART: string = String.raw`
import asyncio, functools, importlib, inspect, json, os, re, shutil, socket, tempfile

IDENTITY = re.compile(
    r"(?!PGSSLROOTCERT$|AWS_CA_BUNDLE$)(PG[A-Z]+|(MYSQL|AWS|AZURE|ARM|GOOGLE|CLOUDSDK|VAULT|BAO|PLENUM|XDG|AIRFLOW__SECRETS_)_.*"
    r"|.*_(TOKEN|API_KEY|PASSWORD|SECRET)|SSH_AUTH_SOCK|KUBECONFIG|NETRC)"
)
CONNECTION_MODULES = ("airflow.models.connection", "airflow.sdk.definitions.connection")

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
        exchanges.append((request, options, response))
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

def type_of(connection):
    return re.sub(r"^postgres(ql)?\+\w+$", "postgres", connection.conn_type or "")

class Inconclusive(Exception):
    """Its argument is the cause to report."""

def call_declared(target, name, folders):
    module, _, path = target.partition(":")
    first, _, method = path.partition(".")
    sys.path.extend(folders)
    try:
        found = getattr(importlib.import_module(module), first)
        # Creating a hook tests nothing.
        if inspect.isclass(found) != bool(method) or not callable(getattr(found, method) if method else found):
            raise TypeError("expected module:Class.method or module:function")
    except Exception as error:
        raise Inconclusive("no-code") from error
    if method:
        parameters = inspect.signature(found).parameters
        usual = getattr(found, "conn_name_attr", None)
        key = usual if usual in parameters else next((one for one in parameters if one.endswith("conn_id")), usual)
        result = getattr(found() if not parameters else found(**{key: name}) if key else found(name), method)()
    else:
        result = found(name)
    result = asyncio.run(result) if inspect.iscoroutine(result) else result
    is_pair = isinstance(result, tuple) and len(result) == 2 and isinstance(result[0], bool)
    return result if is_pair else (result is not False, "the test returned False")

def own_s3_endpoint(connection):
    """The AWS hook's test asks Amazon's STS whatever endpoint_url says, unless STS has an endpoint of its own."""
    extra = connection.extra_dejson
    of = lambda service: ((extra.get("service_config") or {}).get(service) or {}).get("endpoint_url")
    return None if of("sts") else of("s3") or extra.get("endpoint_url")

def list_buckets(hook, endpoint):
    from botocore.exceptions import ClientError
    try:
        hook.get_session().client("s3", endpoint_url=endpoint, config=hook.config, verify=hook.verify).list_buckets()
    except ClientError as error:
        if re.search("InvalidAccessKeyId|SignatureDoesNotMatch|Token", str(error)) or error.response["ResponseMetadata"]["HTTPStatusCode"] >= 500:
            raise
        raise Inconclusive("no-buckets") from error
    return True, ""

def find_hook(connection, test, order):
    """Returns what call_hook needs, or the reason why no hook can test the connection."""
    kind = type_of(connection)
    # Before the attempt, so that the imports do not count against the time limit.
    import_watched(kind)
    if "call" in test:
        with contextlib.suppress(ImportError):
            importlib.import_module("airflow.hooks.base").BaseHook
        return {"kind": "usable", "hook": test["call"], "tester": test["call"]}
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
        make = lambda exchanges: http_hook(build, connection.conn_id, test["path"], exchanges)
    elif tester in order["skipped"]:
        return {"kind": "skipped", "hook": tester}
    else:
        make = lambda _: build(**{info.connection_id_attribute_name: connection.conn_id})
    return {"kind": "usable", "bases": [one.__name__ for one in build.__mro__], "hook": hook, "tester": tester, "make": make}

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
    for module in CONNECTION_MODULES:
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

def call_provider(connection, found, test, exchanges, more):
    if "HttpHook" in found["bases"] and test["withheld"]:
        # It sends extra as headers.
        withheld = [test["secrets"][name][:2] for name in test["withheld"]]
        extra = json.dumps({key: one for key, one in connection.extra_dejson.items() if ["extra", key] not in withheld})
        connection.extra = extra
    hook = found["make"](exchanges)
    if found["tester"] == "AwsGenericHook" and own_s3_endpoint(connection):
        more["tester"] = "S3"
        return list_buckets(hook, own_s3_endpoint(connection))
    # SSHHook pauses between its attempts for so long that the time limit would hide the cause of a failure.
    if hasattr(hook, "conn_retry_attempts"):
        hook.conn_retry_attempts = 1
    passed, message = hook.test_connection()
    if passed is True and type_of(connection) == "postgres":
        more["usedPassword"] = used_password(hook)
    return passed, message

def error_text(message, exchanges):
    response = exchanges[-1][2] if exchanges else getattr(message, "response", None)
    text = "%s: %s" % (type(message).__name__, message) if isinstance(message, BaseException) else str(message)
    return text + " " + response.text if getattr(response, "status_code", 0) >= 400 else text

def call_hook(connection, found, test, order, scratch):
    asked, exchanges, more, cause = set(), [], {"tester": found["tester"]}, None
    if order["isolated"]:
        drop_identity(scratch)
    serve_only(connection, asked)
    watch = SecretWatch(connection, test)
    watch.install(type_of(connection))
    try:
        if "call" in test:
            passed, message = call_declared(test["call"], connection.conn_id, order["codeFolders"])
        else:
            passed, message = call_provider(connection, found, test, exchanges, more)
    except Inconclusive as error:
        passed, message, cause = False, error.__cause__, str(error)
    except BaseException as error:
        passed, message = False, error
    if watch.stopped:
        return {"kind": "stopped", "cause": watch.stopped}
    if asked - {connection.conn_id} or (passed is True and not asked):
        return {"kind": "other-connection"}
    if order["showsError"] and passed is not True:
        own = [one for name, one in os.environ.items() if re.search("PASSWORD|SECRET(?!S)|TOKEN|_KEY", name) and len(one.strip()) >= 8]
        more["error"] = watch.redact(error_text(message, exchanges), own)
    if cause:
        return {"kind": "stopped", "cause": cause, **more}
    if "call" in test:
        more["status"] = watch.last_status()
    if exchanges:
        request, options, response = exchanges[-1]
        more["status"] = response.status_code
        if 200 <= more["status"] < 300 and not order["isolated"]:
            more["anonymous"] = anonymous_status(request, options, order["plainHeader"])
    if passed is True:
        return {"kind": "passed", **more, **watch.usage("call" in test or more["tester"] == "S3")}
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

def describe_attempt(attempt):
    """Returns JSON from which a new interpreter can rebuild the attempt. It contains no other connection."""
    if attempt.func is open_port:
        return {"address": attempt.keywords}
    connection, _, test, order, scratch = attempt.args
    fields = ("conn_id", "conn_type", "description", "host", "login", "password", "schema", "port", "extra")
    return dict(
        module=type(connection).__module__, fields={name: getattr(connection, name) for name in fields},
        # The guards patch only the modules that are loaded.
        guarded=[name for name in (*CONNECTION_MODULES, "OpenSSL.SSL", "paramiko") if name in sys.modules],
        test=test, order={name: one for name, one in order.items() if name not in ("tests", "source")}, scratch=scratch,
    )

def rebuild_attempt(job):
    if "address" in job:
        return functools.partial(open_port, **job["address"])
    VaultWatch().install()
    import_airflow(Settings(), version_of("apache-airflow", "apache-airflow-core"), keeps_env_vars=True)
    for name in job["guarded"]:
        importlib.import_module(name)
    connection = importlib.import_module(job["module"]).Connection(**job["fields"])
    found = find_hook(connection, job["test"], job["order"])
    if found["kind"] != "usable":
        raise ImportError("the hook is not available")
    return functools.partial(call_hook, connection, found, job["test"], job["order"], job["scratch"])

def connection_to_test(test, connections, key):
    """Returns None for other values than Vault's: the user has not agreed to them, and old ones can lock an account."""
    if "fields" in test:
        module = sys.modules.get("airflow.sdk.definitions.connection") or sys.modules["airflow.models.connection"]
        return module.Connection(conn_id=test["id"], **test["fields"])
    found = connections.get(test["id"])
    return found if "digests" not in test or digests_of(key, "connection", found) == test["digests"] else None

def extend(order, connections):
    from airflow.configuration import conf
    if not re.search("Local|Sequential|Debug", conf.get("core", "executor")):
        say(kind="remote-executor")
        if order["isScheduler"]:
            return
    order.setdefault("codeFolders", [os.path.expanduser(conf.get("core", name)) for name in ("dags_folder", "plugins_folder")])
    scratch = None
    if order["isolated"]:
        scratch = tempfile.mkdtemp(prefix="plenum-hooks-")
        cleanups.append(lambda: shutil.rmtree(scratch, ignore_errors=True))
    results, calls, addresses = {}, {}, {}
    for test in order["tests"]:
        name, connection = test["id"], connection_to_test(test, connections, order["key"])
        if connection is not None:
            addresses[name] = test["address"]
            results[name] = find_hook(connection, test, order) if test["callsHook"] else {"kind": "not-called"}
            if results[name]["kind"] == "usable":
                calls[name] = functools.partial(call_hook, connection, results[name], test, order, scratch)
    for name, result in run_attempts(calls, order).items():
        results[name] = {**result, "hook": results[name]["hook"]}

    # Plenum's built-in tests follow an isolated run, so there the port only explains a hook's failure.
    unproven = {name for name in (calls if order["isolated"] else results) if results[name]["kind"] != "passed"}
    ports = run_attempts({name: functools.partial(open_port, **addresses[name]) for name in unproven if addresses[name]}, order)
    for name, result in results.items():
        say(kind="hook", id=name, result={**result, "port": ports.get(name, {}).get("kind")})
`
