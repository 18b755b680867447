/** For tests whose one machine also plays Airflow's host, the services and the pipeline of an external Vault. */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openHub, silent } from '../../src/api/index.ts'
import { accessOf, shortRoleName } from '../../src/hub/index.ts'

/**
 * Makes `work`, an `up` or a `cluster harden`, store every role's login, as `credentials renew ROLE` would. Plenum
 * repairs a login that has one of its files, so each role gets an empty one. `more` names the roles of timers.
 */
export async function withEveryLogin<T>(
  folder: string,
  environment: string,
  work: () => Promise<T>,
  more: readonly string[] = [],
): Promise<T> {
  const home = mkdtempSync(join(tmpdir(), 'plenum-every-login-'))
  const { hub, target, run } = openHub({ hub: folder, environment, processEnv: { HOME: home } }, silent, 'unchecked')
  const marked = accessOf(hub, target)
    .roles.filter(({ login, purpose }) => login === undefined && !['operator', 'writer'].includes(purpose.kind))
    .map(shortRoleName)
    .concat(more)
    .map((role) => run.credentials(environment, role))
    .filter(({ roleId }) => !existsSync(roleId))
  rmSync(home, { recursive: true })
  for (const files of marked) {
    mkdirSync(files.folder, { recursive: true, mode: 0o700 })
    writeFileSync(files.roleId, '', { mode: 0o600 })
  }
  try {
    return await work()
  } finally {
    for (const files of marked) {
      if (statSync(files.roleId, { throwIfNoEntry: false })?.size !== 0) continue
      rmSync(files.roleId)
      if (readdirSync(files.folder).length === 0) rmSync(files.folder, { recursive: true })
    }
  }
}
