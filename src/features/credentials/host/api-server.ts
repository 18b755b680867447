/**
 * An API server that has a Unix user of its own gets its logins in a folder of its own.
 *
 * Invariant: only that user can read the writing login, and it runs no service but the API server.
 */
import { plenum } from '../../../base/findings/command-line.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { unfit } from '../../../core/systemd/host.ts'
import { componentOfCommand } from '../../../core/workloads/components.ts'
import type { Account } from './account.ts'
import type { AirflowService } from './services.ts'

type User = Pick<Account, 'name' | 'uid'>

export const needsApiUser = (): Error =>
  usageError(
    'this invitation has the writing role, which no user that runs DAG code may get',
    `run the API server as a Unix user of its own, and pass --api-user. Under Compose, pass --compose. If this host has no API server, invite it with ${plenum('credentials invite airflow')}`,
  )

/** `services` are those of `server`. Pure. @throws {CommandError} */
export function requireOnlyApiServer(
  server: User,
  airflow: User,
  services: readonly Pick<AirflowService, 'unit' | 'command'>[],
): void {
  if (server.uid === airflow.uid)
    throw unfit(`user ${server.name} also runs DAG code`, 'give the API server another user than that of --user')
  const other = services.find(({ command }) => componentOfCommand(command) !== 'api-server')
  if (other !== undefined)
    throw unfit(
      `${other.unit} runs as user ${server.name} too, and may run DAG code`,
      'keep that user for services whose ExecStart has only `airflow api-server` or `airflow webserver`',
    )
  if (services.length === 0)
    throw unfit(
      `no systemd service runs as user ${server.name}`,
      "set User= in the API server's unit, and run `systemctl daemon-reload`",
    )
}
