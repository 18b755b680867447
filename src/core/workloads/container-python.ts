/** The command that starts Airflow's Python in a running container. */
import { SUBCOMMANDS } from './components.ts'

/**
 * `exec` skips the entry point, which may export settings or activate a virtualenv. This script therefore takes the
 * interpreter and the variables of the running component. A component that has changed its process title has
 * overwritten both in /proc, and the container's own are used then.
 */
const AS_AIRFLOW = String.raw`
import sys
sys.path[:] = filter(None, sys.path)
import os, re
COMPONENT = rb"(-m |\S*/)airflow (celery |edge )?(${SUBCOMMANDS})"
TASK_POD = rb"-c .* plenum-probe"
def read(pid, name):
    try:
        with open("/proc/%d/%s" % (pid, name), "rb") as file:
            return file.read()
    except OSError:
        return b""  # The process has ended, or belongs to another user.
python, env = sys.executable, os.environ
for pid in sorted(int(name) for name in os.listdir("/proc") if name.isdigit()):
    command = read(pid, "cmdline").replace(b"\0", b" ")  # As setproctitle does in Airflow 2.
    found = re.match(rb"(\S*python[\d.]*) (%s|%s) " % (COMPONENT, TASK_POD), command, re.S)
    if found and read(pid, "mountinfo") == read(os.getpid(), "mountinfo"):
        own = dict(item.split(b"=", 1) for item in read(pid, "environ").split(b"\0") if item.find(b"=") > 0)
        if own:
            python, env = found.group(1), own
            break
os.execvpe(python, [python, "-"], env)
`

const FIND_PYTHON = `airflow=$(command -v airflow)
for python in "\${airflow%/*}/python" python3 python; do
  command -v "$python" >/dev/null && exec "$python" -c "$1"
done
exit 127`

/** Reads a program from standard input. Exits with status 127 if the container has no Python. */
export const CONTAINER_PYTHON: readonly string[] = ['sh', '-c', FIND_PYTHON, 'sh', AS_AIRFLOW]
