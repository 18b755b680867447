/**
 * Runs the `plenum` command with a separate hub folder and home folder, so that the developer's own settings and
 * credentials are never used.
 */
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { sensitive } from '../../src/base/sensitive/index.ts'
import { appRoleToken, VaultClient } from '../../src/vault/index.ts'
import { PLENUM_MAIN, runPlenum } from '../support/plenum.helper.ts'
import type { Ran } from './airflow.helper.ts'
import { storesOf } from '../support/stores.helper.ts'

export interface HubFolder {
  readonly folder: string
  /** The Airflow settings file that Plenum writes, for a shell to source. */
  readonly settings: string
  /** Returns the arguments that run `plenum`, for a process that the test starts itself. */
  readonly command: (args: readonly string[]) => readonly string[]
  readonly env: Readonly<Record<string, string>>
  plenum(args: readonly string[], env?: Readonly<Record<string, string>>): Promise<Ran>
  /** Runs `plenum up` in the background, on a free port. */
  up(): Promise<void>
  down(): Promise<void>
  /** Returns a client for the running server, with the operator's credentials. The caller must close it. */
  operator(): VaultClient
}

export function hubFolder(folder: string): HubFolder {
  const home = join(folder, 'home')
  const env = { HOME: home, XDG_CONFIG_HOME: join(home, '.config'), XDG_DATA_HOME: join(home, '.local/share') }
  mkdirSync(env.XDG_CONFIG_HOME, { recursive: true })
  const command = (args: readonly string[]): readonly string[] => [PLENUM_MAIN, ...args, '--hub', folder]
  const plenum: HubFolder['plenum'] = async (args, more = {}) => {
    const { status, stdout, stderr } = await runPlenum([...args, '--hub', folder], { env: { ...env, ...more } })
    return { status, out: stdout, errors: stderr }
  }
  const succeed = async (...args: string[]): Promise<void> => {
    const { status, out, errors } = await plenum(args)
    if (status !== 0)
      throw new Error(`plenum ${args.join(' ')} ended with ${status}: ${`${out}${errors}`.slice(-2000)}`)
  }
  return {
    folder,
    settings: join(folder, '.plenum/airflow.env'),
    command,
    env,
    plenum,
    up: () => succeed('up', '--detach', '--port', '0'),
    down: () => succeed('down'),
    operator() {
      const server = JSON.parse(readFileSync(join(storesOf(folder, env), 'server.json'), 'utf8')) as Record<
        string,
        unknown
      >
      const credentials = join(env.XDG_CONFIG_HOME, 'plenum/credentials', String(server['storeId']), 'operator')
      const credential = (name: string): string => readFileSync(join(credentials, name), 'utf8').trim()
      return new VaultClient({
        address: String(server['address']),
        tokens: appRoleToken({
          mount: 'approle',
          roleId: sensitive(credential('role_id')),
          secretId: sensitive(credential('secret_id')),
          now: Date.now,
        }),
      })
    },
  }
}
