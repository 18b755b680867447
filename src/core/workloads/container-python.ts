/** The command that starts Airflow's Python in a running container. */
import { RUNNING_SUBCOMMANDS } from './components.ts'
import type { KnownError } from './launcher.ts'

/** Shell code that may change the secrets backend: it names the backend's variables, or loads variables from a file. */
const CHANGES_SETTINGS = String.raw`AIRFLOW__(?:WORKERS__)?SECRETS_|(?:^|[;&]|-\w*c|then|do)[ \t]*(?:source|\.) |export \$\(`
const SCRIPT = String.raw`(?<!\S)(?:\.?/[\w./-]+|[\w./-]+\.sh)`
const HIDDEN = 'plenum-hidden-settings'

export const HIDDEN_SETTINGS: KnownError = [
  new RegExp(`^${HIDDEN}$`, 'm'),
  'no-access',
  "its start script may change Airflow's settings, and the running process hides them",
  "add SPT_NOENV=1 to the container's environment, and recreate it",
]

/**
 * `exec` skips the entry point, which may export settings or activate a virtualenv. This script therefore takes the
 * interpreter and the variables of the running component. Without SPT_NOENV, setproctitle overwrites the variables in
 * /proc with zeros, up to the first one that the process has changed. The container's own are used then, unless a start
 * script may have changed them.
 */
const AS_AIRFLOW = String.raw`
import sys
sys.path[:] = filter(None, sys.path)
import os, re, shutil
COMPONENT = rb"(-m |\S*/)airflow (celery |edge )?(${RUNNING_SUBCOMMANDS})"
TASK_POD = rb"-c .* plenum-probe"
RETITLED = rb"airflow api_server|\[celeryd|gunicorn: master"
def read(path):
    try:
        with open(path, "rb") as file:
            return file.read(1 << 21)
    except OSError:
        return b""  # The process has ended, or belongs to another user.
def command_of(pid):
    return read("/proc/%d/cmdline" % pid).replace(b"\0", b" ")  # As setproctitle does in Airflow 2.
is_hidden = False
for pid in sorted(int(name) for name in os.listdir("/proc") if name.isdigit()):
    found = re.match(rb"(\S*python[\d.]*) (%s|%s) |%s" % (COMPONENT, TASK_POD, RETITLED), command_of(pid), re.S)
    if found and pid != os.getpid() and read("/proc/%d/mountinfo" % pid) == read("/proc/self/mountinfo"):
        items = read("/proc/%d/environ" % pid).split(b"\0")[:-1]
        own = dict(item.split(b"=", 1) for item in items if item.find(b"=") > 0)
        if b"PATH" in own and all(items):
            python = found.group(1) or sys.executable
            os.execvpe(python, [python, "-"], own)
        is_hidden = True
if is_hidden:
    start = b"\n".join([command_of(1), *map(os.fsencode, sys.argv[1:])])
    paths = [shutil.which(name) or name for name in re.findall(rb"${SCRIPT}", start)]
    texts = [start, *map(read, filter(os.path.isfile, paths))]
    if any(b"\0" not in text and re.search(rb"${CHANGES_SETTINGS}", text, re.M) for text in texts):
        sys.exit("${HIDDEN}")
os.execv(sys.executable, [sys.executable, "-"])
`

const FIND_PYTHON = `airflow=$(command -v airflow)
for python in "\${airflow%/*}/python" python3 python; do
  command -v "$python" >/dev/null && exec "$python" -c "$@"
done
exit 127`

/**
 * Returns a command that reads a program from standard input, and exits with status 127 if the container has no Python.
 * `start` is the container's entry point and command. It may contain a secret, so only scripts and keywords are passed.
 */
export function containerPython(start = ''): string[] {
  const clues = start.match(new RegExp(`${CHANGES_SETTINGS}|${SCRIPT}`, 'gm')) ?? []
  return pythonCommand(AS_AIRFLOW, ...clues)
}

/** Returns a command that runs `program` with a container's Python, and leaves standard input to the program. */
export function pythonCommand(program: string, ...args: string[]): string[] {
  return ['sh', '-c', FIND_PYTHON, 'sh', program, ...args]
}
