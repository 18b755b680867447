/** Creates projects for `plenum adopt` in a temporary folder, which also contains the user's configuration folder. */
import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { afterAll, vi } from 'vitest'
import { silent } from '../../src/core/runtime/observer.ts'
import type { Adoption, AdoptOptions } from '../../src/features/adopt/adopt.ts'
import { useDocker } from './docker/docker.helper.ts'
import { useFolder } from './folder.helper.ts'
import { runPlenum } from './plenum.helper.ts'

export const work: string = mkdtempSync(join(tmpdir(), 'plenum-adopt-'))

/** Isolates a test file from the user's Vault, Docker, configuration and Python. Call it at the top of the file. */
export function useProjects(docker: 'stand-in' | 'real' = 'stand-in'): void {
  useFolder(work)
  vi.stubEnv('XDG_CONFIG_HOME', join(work, '.config')).stubEnv('XDG_DATA_HOME', join(work, '.local/share'))
  for (const name of ['VAULT_ADDR', 'VAULT_TOKEN', 'VIRTUAL_ENV', 'CONDA_PREFIX']) vi.stubEnv(name, undefined)
  const folders = (process.env['PATH'] ?? '').split(delimiter)
  vi.stubEnv('PATH', folders.filter((folder) => !existsSync(join(folder, 'airflow'))).join(delimiter))
  if (docker === 'stand-in') useDocker()
  afterAll(() => void vi.unstubAllEnvs())
}

export const YES: AdoptOptions = {
  environment: 'dev',
  observer: silent,
  signal: new AbortController().signal,
  show: () => undefined,
  mayRun: async () => true,
  approve: async () => true,
}

/** Creates a project with the given files and returns its folder. Without `files`, it copies examples/before-plenum. */
export function project(files?: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(work, 'project-'))
  if (files === undefined)
    cpSync(join(import.meta.dirname, '../../examples/before-plenum'), folder, { recursive: true })
  for (const [path, text] of Object.entries(files ?? {})) {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), text)
  }
  return folder
}

export function filesOf(folder: string): Record<string, string> {
  const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter(
    (path) => !/^\.(?:plenum|git)\//.test(path) && statSync(join(folder, path)).isFile(),
  )
  return Object.fromEntries(paths.map((path) => [path, readFileSync(join(folder, path), 'utf8')]))
}

export function commit(cwd: string): void {
  const who = ['-c', 'user.name=test', '-c', 'user.email=test@example.com']
  for (const words of ['init -q', 'add .', 'commit -qm first'])
    execFileSync('git', [...who, ...words.split(' ')], { cwd })
}

export const IMAGE = 'image: apache/airflow:3.4.1'

export const SMALL: Record<'.env' | 'compose.yaml' | 'dags/pit.py', string> = {
  '.env': 'AIRFLOW_VAR_GATE_TOKEN=kanary-1\nPIT_TOKEN=kanary-2\n',
  'compose.yaml': `services:\n  scheduler:\n    ${IMAGE}\n    env_file: .env\n`,
  'dags/pit.py':
    'import os\nfrom airflow.decorators import task\n\n@task\ndef dig():\n    post(os.environ["PIT_TOKEN"], "kanary-3")  # kanary-4\n',
}

/** Gives Airflow a database. Adopt cannot read it, because the stand-in for Docker does not start Airflow. */
export const UNREAD_DATABASE: Record<string, string> = {
  'compose.yaml': `${SMALL['compose.yaml']}    volumes: [./home:/opt/airflow]\n`,
  'home/airflow.db': '',
}

export const DIRTY: AdoptOptions = { ...YES, allowDirty: true }

export const composeWith = (line: string): string => `${SMALL['compose.yaml']}    environment:\n      ${line}\n`

export const EMPTY_KEY: string = composeWith("AIRFLOW__CORE__FERNET_KEY: ''")

/** Returns a DAG file with one task, whose body is `lines`. `top` is module-level code. */
export function dagWith(lines: string, top = '', name = 'pit'): string {
  return `import os
from airflow.decorators import dag, task
from airflow.hooks.base import BaseHook
from airflow.models import Variable
${top}
@dag(schedule=None)
def ${name}():
    @task
    def dig():
        ${lines.replaceAll('\n', '\n        ')}

    dig()

${name}()
`
}

/** Returns the addresses of the connections and variables that `adopt` wrote to Vault, or would write. */
export function idsOf({ vault }: Pick<Adoption, 'vault'>): string[] {
  return vault.filter((address) => /^(?:connection|variable):/.test(address))
}

/** Runs the built command with a scrubbed environment. `text` contains stdout and stderr. */
export async function plenumIn(cwd: string, ...args: string[]): Promise<{ status: number | null; text: string }> {
  const { status, stdout, stderr } = await runPlenum(args, { cwd, env: { HOME: work } })
  return { status, text: stdout + stderr }
}

/** Runs the commands while the project's Vault is up, and returns their combined output. */
export async function whileUp(folder: string, ...commands: string[]): Promise<string> {
  await plenumIn(folder, 'up', '--detach', '--port', '0')
  try {
    let text = ''
    for (const line of commands) text += (await plenumIn(folder, ...line.split(' '))).text
    return text
  } finally {
    await plenumIn(folder, 'down')
  }
}
