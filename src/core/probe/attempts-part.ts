/**
 * The part of the probe that runs each attempt of `hooks-part.ts` in its own process group, and kills it on timeout.
 *
 * On macOS, the resolver, Kerberos and the system's proxy settings can crash in a forked process. There, each attempt
 * starts a new interpreter and loads Airflow again. A process writes one byte when its time limit starts, and then its
 * result.
 */
export const ATTEMPTS_PART: string = String.raw`
import base64, json, math, os, select, signal, time

MAY_FORK = sys.platform != "darwin"
LOAD_SECONDS = 120

def serve_attempt(load, timeout, writing):
    try:
        os.setpgid(0, 0)
        os.dup2(1, answers.fileno())
        for name in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGALRM):
            signal.signal(name, signal.SIG_DFL)
        # The alarms end the attempt even if the parent is killed.
        signal.alarm(LOAD_SECONDS)
        attempt = load()
        signal.alarm(math.ceil(timeout) + 5)
        os.write(writing, b"\n")
        os.write(writing, json.dumps(attempt()).encode())
    finally:
        os._exit(0)

def serve_spawned(encoded, timeout):
    serve_attempt(lambda: rebuild_attempt(json.loads(base64.b64decode(encoded))), timeout, os.dup(answers.fileno()))

def spawn_attempt(attempt, order, writing):
    """The connection's secrets travel through a pipe, never in an argument, a variable or a file."""
    encoded = base64.b64encode(json.dumps(describe_attempt(attempt)).encode())
    theirs, ours = os.pipe()
    streams = [(os.POSIX_SPAWN_DUP2, theirs, 0), (os.POSIX_SPAWN_DUP2, writing, 1)]
    pid = os.posix_spawn(sys.executable, [sys.executable, "-"], os.environ, file_actions=streams)
    os.close(theirs)
    with open(ours, "w", encoding="utf-8") as program:
        program.write("%s\nserve_spawned(%r, %r)\n" % (order["source"], encoded, order["timeout"]))
    return pid

def start_attempt(attempt, order):
    reading, writing = os.pipe()
    pid = os.fork() if MAY_FORK else spawn_attempt(attempt, order, writing)
    if pid == 0:
        serve_attempt(lambda: attempt, order["timeout"], writing)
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
        # Hooks that wait for a processor would run into the time limit.
        while waiting and len(running) < min(order["concurrency"], 2 * (os.cpu_count() or 1)):
            name, attempt = waiting.pop(0)
            pipe, pid = start_attempt(attempt, order)
            running[pipe] = pid, name, math.inf
        soonest = min(deadline for *_, deadline in running.values())
        ready, _, _ = select.select(list(running), [], [], None if soonest == math.inf else max(0, soonest - time.monotonic()))
        now = time.monotonic()
        for pipe, (pid, name, deadline) in list(running.items()):
            if pipe in ready and deadline == math.inf:
                # A process that could not load says nothing about the connection.
                if not os.read(pipe, 1):
                    raise ChildProcessError()
                running[pipe] = pid, name, now + order["timeout"]
                continue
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
`
