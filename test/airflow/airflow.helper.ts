/**
 * Finds the Python interpreter of each real Airflow that the tests use (3.4 and 2.11, installed in `.cache/`), and runs
 * programs. A program inherits only PATH, so that the developer's own settings cannot affect Airflow.
 */
import { spawn } from 'node:child_process'
import { join } from 'node:path'

const root = join(import.meta.dirname, '../..')

export const AIRFLOW_LINES = ['3.4', '2.11'] as const
export type AirflowLine = (typeof AIRFLOW_LINES)[number]

/** Airflow 3.3 is installed only for the tests that have it in their name. */
export const pythonOf = (line: AirflowLine | '3.3'): string => join(root, '.cache', `airflow-${line}`, 'bin', 'python')

/**
 * Returns the environment variables for an Airflow process. `home` is both HOME and AIRFLOW_HOME, and Airflow treats
 * the process as one of its servers.
 */
export const environmentOf = (home: string): Readonly<Record<string, string>> => ({
  HOME: home,
  AIRFLOW_HOME: home,
  AIRFLOW__CORE__LOAD_EXAMPLES: 'False',
  _AIRFLOW_PROCESS_CONTEXT: 'server',
  PYTHONDONTWRITEBYTECODE: '1',
})

/** Returns the Python arguments that run these `airflow` commands in one process. */
export const inTurn = (...commands: readonly (readonly string[])[]): string[] => [
  join(import.meta.dirname, 'in_turn.py'),
  ...commands.map((words) => JSON.stringify(words)),
]

export const MIGRATE = ['db', 'migrate'] as const

export interface Ran {
  readonly status: number | null
  readonly out: string
  readonly errors: string
}

export interface RunOptions {
  readonly env?: Readonly<Record<string, string>>
  readonly cwd?: string
  readonly input?: string
  readonly timeoutMs?: number
}

/** Runs a program until it exits and collects its output. */
export function run(
  command: string,
  args: readonly string[],
  { env = {}, cwd, input = '', timeoutMs = 240_000 }: RunOptions = {},
): Promise<Ran> {
  const child = spawn(command, args, { env: { PATH: process.env['PATH'] ?? '', ...env }, cwd, stdio: 'pipe' })
  let out = ''
  let errors = ''
  child.stdout.on('data', (chunk) => {
    out += chunk
  })
  child.stderr.on('data', (chunk) => {
    errors += chunk
  })
  const timer = setTimeout(() => child.kill('SIGKILL'), timeoutMs)
  return new Promise((resolve, reject) => {
    child.once('error', reject)
    // A program may exit without reading its input.
    child.stdin.on('error', (error: NodeJS.ErrnoException) => error.code === 'EPIPE' || reject(error))
    child.stdin.end(input)
    child.once('close', (status) => {
      clearTimeout(timer)
      resolve({ status, out, errors })
    })
  })
}
