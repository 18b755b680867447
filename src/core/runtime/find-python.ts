/**
 * Finds the Python behind a command, and asks it which Airflow it has. Only the user's PATH and active virtualenv count,
 * so a virtualenv that merely is in a repository is never run.
 */
import { closeSync, openSync, readSync, realpathSync } from 'node:fs'
import { basename, dirname, isAbsolute, join } from 'node:path'
import { parseRecord } from '../../base/json/record.ts'
import { findProgram, isExecutable } from '../../base/system/programs.ts'
import { run } from '../../base/system/run.ts'

export const PROVIDER_PACKAGE = 'apache-airflow-providers-hashicorp'

/** Each version is undefined if the package is not installed. */
export interface InstalledAirflow {
  readonly airflow: string | undefined
  readonly provider: string | undefined
}

const PYTHON = /^python(?:\d[\d.]*t?)?$/
/** Linux reads no more of a script's first line. */
const MAX_SHEBANG = 256
const PROBE_TIMEOUT_MS = 30_000

/** The interpreter of the `airflow` on PATH, else that of the active virtualenv or conda environment. */
export function findAirflowPython(env: NodeJS.ProcessEnv): string | undefined {
  const prefixes = [env['VIRTUAL_ENV'], env['CONDA_PREFIX']].filter((prefix) => prefix !== undefined)
  const active = prefixes.filter((prefix) => isAbsolute(prefix)).map((prefix) => join(prefix, 'bin', 'python'))
  return pythonOf('airflow', env) ?? active.find(isExecutable)
}

/** Undefined if `program` is neither Python nor one of its scripts, such as `make` or `uv`. */
export function pythonOf(program: string, env: NodeJS.ProcessEnv): string | undefined {
  const path = findProgram(program, env)
  if (path === undefined || PYTHON.test(basename(path))) return path
  const [, interpreter, argument = ''] = /^#!\s*(\S+)(?:[ \t]+(\S+))?/.exec(startOf(path)) ?? []
  if (interpreter === undefined) return undefined
  const named = basename(interpreter) === 'env' ? argument : interpreter
  if (PYTHON.test(basename(named))) return findProgram(named, env)
  // pyenv's shims are shell scripts beside their Python, and so is what pip writes if the path is long or has a space.
  return basename(path) === 'airflow' ? [join(dirname(realpathSync(path)), 'python')].find(isExecutable) : undefined
}

/** Reads the packages' metadata and imports none of them. The current folder may have a module of any name. */
const PROBE = `
import sys
sys.path[:] = [path for path in sys.path if path]
import json
from importlib import metadata
def version(name):
    try:
        return metadata.version(name)
    except metadata.PackageNotFoundError:
        return None
airflow = version("apache-airflow") or version("apache-airflow-core")
print("\\n" + json.dumps({"airflow": airflow, "provider": version("${PROVIDER_PACKAGE}")}))
`

/** Undefined if the interpreter does not run or does not answer. */
export async function probeAirflow(
  python: string,
  env: NodeJS.ProcessEnv,
  signal?: AbortSignal,
): Promise<InstalledAirflow | undefined> {
  const { failure, stdout } = await run(python, ['-c', PROBE], { env, timeoutMs: PROBE_TIMEOUT_MS, signal })
  const answer = failure === undefined ? parseRecord(stdout.trim().split('\n').at(-1) ?? '') : undefined
  if (answer === undefined) return undefined
  const version = (value: unknown): string | undefined => (typeof value === 'string' ? value : undefined)
  return { airflow: version(answer['airflow']), provider: version(answer['provider']) }
}

function startOf(path: string): string {
  const descriptor = openSync(path, 'r')
  try {
    const bytes = Buffer.alloc(MAX_SHEBANG)
    return bytes.toString('utf8', 0, readSync(descriptor, bytes))
  } finally {
    closeSync(descriptor)
  }
}
