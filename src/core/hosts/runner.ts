/** What `plenum credentials join` leaves on a CI runner. */
import { existsSync, readdirSync } from 'node:fs'
import * as z from 'zod'
import { CommandError } from '../../base/findings/failure.ts'
import { parseRecord } from '../../base/json/record.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { readStoredFile } from '../../base/text/index.ts'
import type { HostPurpose } from '../../hub/access/host-roles.ts'
import type { Credentials } from '../runtime/credential-files.ts'
import { isReadable } from '../runtime/role-files.ts'
import { INSTALLED_SERVER_FILE } from '../systemd/installed-server.ts'
import { hostUnitName } from '../systemd/unit-name.ts'
import { HOST_VAULT, type HostVault } from './login-file.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** The name of the file that the jobs' user can read. */
export const RUNNER_FILE = 'pipeline.json'

/** Where the guides of earlier releases put Airflow's credentials. */
export const MANUAL_SET_UPS: readonly string[] = ['/etc/airflow/backend_kwargs.json', '/etc/plenum/airflow']

const STORED = z.object({ vault: HOST_VAULT, role_id: z.string(), secret_id: z.string() })

/** Returns undefined if this machine has not joined as a runner. @throws {CommandError} */
export function readRunnerLogin(hub: string, environment: string): (Credentials & { vault: HostVault }) | undefined {
  const file = `/etc/${hostUnitName('ci', hub, environment)}/${RUNNER_FILE}`
  if (!existsSync(file)) return undefined
  const { data } = STORED.safeParse(isReadable(file) && parseRecord(readStoredFile(file).toString()))
  if (data !== undefined) return { vault: data.vault, roleId: data.role_id, secretId: sensitive(data.secret_id) }
  throw new CommandError('host-login', `${file} is damaged or belongs to another user`, {
    hint: "invite this runner again, and join with --user and the jobs' user",
  })
}

/** A runner's jobs run the code of whoever can merge, so no other login may be within their reach. @throws {CommandError} */
export function requireRunnerApart(purpose: HostPurpose | 'server'): void {
  const others = purpose === 'ci' ? /^plenum(?:$|-credentials-|-maintenance-)/ : /^plenum-runner-/
  const found = readdirSync('/var/lib').flatMap((name) => (others.test(name) ? `/var/lib/${name}` : []))
  if (purpose === 'ci') found.push(...[INSTALLED_SERVER_FILE, ...MANUAL_SET_UPS].filter((path) => existsSync(path)))
  if (found.length > 0)
    throw new CommandError(
      'host-unfit',
      `a CI runner cannot share a host with another role of Plenum, and this host has ${found.join(', ')}; nothing was changed`,
      {
        hint: `use another machine; if that role has ended here, run ${plenum('revoke host:NAME')} and remove its units and files`,
      },
    )
}
