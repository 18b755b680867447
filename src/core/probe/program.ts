/**
 * Assembles the probe: a program for Python 3.8 or later that looks up entries with a workload's own Airflow.
 *
 * Invariants: the program prints keyed digests and the classes of errors, never a value. An error's message is printed
 * only for `plenum test --show-error`. It leaves no file behind. It ends by itself, because killing `docker exec`,
 * `kubectl exec` or `ssh` does not end it.
 * Only the extension in `backend-part.ts` returns values, which it encrypts.
 */
import type { Sensitive } from '../../base/sensitive/index.ts'
import { CHAIN_PART } from './chain-part.ts'
import { DATABASE_PART } from './database-part.ts'
import { DIGEST_PART } from './digest-part.ts'
import { LOOKUPS_PART } from './lookups-part.ts'
import { SETTINGS_PART } from './settings-part.ts'
import { VAULT_PART } from './vault-part.ts'
import { ENV_VARS_PART } from './env-vars-part.ts'

/** The prefix of the program's result lines, which separates them from other output. */
export const ANSWER_MARK = 'plenum-answer:'

const FRAME = String.raw`
import sys
# The current folder may be a hub with a folder "airflow", which Python would import.
sys.path[:] = [path for path in sys.path if path]
sys.dont_write_bytecode = True
import base64, json, os, signal, threading

answers = os.fdopen(os.dup(1), "w")
for descriptor in (1, 2):
    os.dup2(os.open(os.devnull, os.O_WRONLY), descriptor)
cleanups = []

def without_none(value):
    return {name: without_none(one) for name, one in value.items() if one is not None} if isinstance(value, dict) else value

def say(**line):
    answers.write("\n${ANSWER_MARK}" + json.dumps(without_none(line)) + "\n")
    answers.flush()

def leave(kind, **line):
    try:
        while cleanups:
            cleanups.pop()()
        say(kind=kind, **line)
    finally:
        # Airflow's exit handlers take long, and have nothing to save.
        os._exit(0)

def main(encoded):
    order = json.loads(base64.b64decode(encoded))
    # A signal handler would not run while a driver or the resolver blocks.
    threading.Timer(order["seconds"], leave, ["timeout"]).start()
    for name in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(name, lambda *_: leave("interrupted"))
    try:
        connections = perform_lookups(order)
        if connections is not None and "extension" in order:
            extend(order["extension"], connections)
    except BaseException as error:
        leave("broken", failure={"cause": "startup", "error": type(error).__name__})
    leave("done")
`

const PARTS = [FRAME, DIGEST_PART, SETTINGS_PART, VAULT_PART, CHAIN_PART, DATABASE_PART, ENV_VARS_PART, LOOKUPS_PART]

/** Returns the program without the call that starts it. */
export function probeSource(extension: string): string {
  return [...PARTS, extension].join('\n')
}

/** Returns the program with its order. The order is encoded, so that no ID can be read as Python. */
export function probeProgram(order: Sensitive<object>, extension = ''): Sensitive<string> {
  return order.map((clear) =>
    [probeSource(extension), `main("${Buffer.from(JSON.stringify(clear)).toString('base64')}")\n`].join('\n'),
  )
}
