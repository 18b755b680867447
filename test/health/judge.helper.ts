/**
 * Compares every view of a hub's health with a real lookup in Airflow. The lookup shares no code with Plenum's probe.
 * Each deployment serves the connection `stock`, and is healthy if Airflow gets the password that was stored last.
 */
import { expect } from 'vitest'
import { STATUS } from '../../src/features/ui/routes/checks.ts'
import { openHub, silent } from '../../src/api/index.ts'
import { type RunOptions, runPlenum } from '../support/plenum.helper.ts'

export const PASSWORD = 'canary-current-password'
export const OLD_PASSWORD = 'canary-old-password'

export interface Deployment extends Required<Pick<RunOptions, 'cwd' | 'env'>> {
  readonly environment?: string
  /** More arguments for the commands that ask Airflow. */
  readonly flags?: readonly string[]
  /** More checks for the monitor to skip. */
  readonly unmonitored?: readonly string[]
  /** Runs a Python program where tasks run, and returns what it printed, even if it failed. */
  python(program: string): Promise<string>
}

type Verdict = 'ok' | 'problem' | 'not-checked'

export interface Expected {
  /** What every view must say. `not-checked` is a broken state in which Airflow cannot be asked. */
  readonly verdict: Verdict
  /** Part of what `plenum verify` must print, so that a state cannot fail for the wrong reason. */
  readonly cause?: RegExp
  /** True if `status` must find the problem before any probe has run. */
  readonly isVisibleHere?: boolean
}

const LOOKUP = `
import os
os.environ["_AIRFLOW_PROCESS_CONTEXT"] = "server"
from airflow.models.connection import Connection
print("password:", Connection.get_connection_from_secrets("stock").password, flush=True)
os._exit(0)`

const MONITOR = ['monitor', '--once', '--skip', 'backup', 'review', 'audit']

export async function expectViews(deployment: Deployment, { verdict, cause, isVisibleHere }: Expected): Promise<void> {
  const { cwd, env, environment = 'dev', flags = [] } = deployment
  const printed = new Map<string, string>()
  const ask = async (...args: string[]): Promise<Verdict> => {
    const { status, stdout, stderr } = await runPlenum([...args, '-e', environment], { cwd, env })
    printed.set(args[0], stdout + stderr)
    expect([0, 1], stdout + stderr).toContain(status)
    if (status !== 0) return 'problem'
    return /not checked(?: in|:) Airflow/.test(stdout + stderr) ? 'not-checked' : 'ok'
  }

  const before = await ask('status')
  const why = await ask('why', 'stock', '--trust', ...flags)
  const [verify, real] = await Promise.all([ask('verify', '--trust', ...flags), deployment.python(LOOKUP)])
  const views = { why, verify, status: await ask('status'), web: await askWebUi(deployment) }
  const monitor = await ask(...MONITOR, ...(deployment.unmonitored ?? []))

  const output = [...printed].map(([name, text]) => `$ plenum ${name}\n${text}`).join('\n')
  expect(real.includes(`password: ${PASSWORD}\n`), `the real lookup printed:\n${real}`).toBe(verdict === 'ok')
  expect(views, output).toEqual({ why: verdict, verify: verdict, status: verdict, web: verdict })
  expect(monitor, output).toBe(verdict)
  if (isVisibleHere) expect(before, output).toBe('problem')
  else expect(verdict === 'ok' ? ['not-checked'] : ['not-checked', 'problem'], output).toContain(before)
  if (cause !== undefined) expect(printed.get('verify')).toMatch(cause)
  expect(output).not.toContain('canary-')
  if (verdict === 'not-checked') expect(await ask('status', '--strict')).toBe('problem')
}

async function askWebUi({ cwd, env, environment = 'dev' }: Deployment): Promise<Verdict> {
  const open = openHub({ hub: cwd, environment, processEnv: env }, silent, 'unchecked')
  const { sections } = await STATUS.prepare({ readsValues: false })({ open, signal: new AbortController().signal })
  if (sections.some(({ state }) => state === 'problem')) return 'problem'
  return sections.find(({ name }) => name === 'airflow').state === 'not-checked' ? 'not-checked' : 'ok'
}
