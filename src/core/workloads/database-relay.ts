/**
 * Reaches a database that Airflow knows by the name of a container.
 *
 * Invariant: the bytes pass only through the database's own container, never through one that runs DAG code.
 */
import type { Dial } from '../../airflow/db/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { openPipe } from '../../base/system/pipe.ts'
import { isRecorded } from '../runtime/consent-records.ts'
import { type OpenHub } from '../runtime/open-hub.ts'
import { chooseComposeContainers } from './compose.ts'
import { componentOf } from './containers.ts'
import { locationOf } from './location.ts'
import { probeRequest } from './probe-consent.ts'
import { commandLine } from '../../base/findings/command-line.ts'

/**
 * The official images of PostgreSQL, MySQL and MariaDB have bash. It connects by name, because PostgreSQL's image asks
 * for no password on loopback. Whichever side closes first ends both.
 */
const RELAY = 'exec 3<>"/dev/tcp/$0/$1" || exit; { cat; kill $$; } <&0 >&3 2>&- & exec cat <&3'

/** Returns undefined unless this environment's Airflow runs here, and `host` is a container to it. @throws {CommandError} */
export async function findDatabaseRelay(open: OpenHub, host: string, signal: AbortSignal): Promise<Dial | undefined> {
  const location = locationOf(open)
  if (location?.compose === undefined) return undefined
  const found = await chooseComposeContainers(open, location.compose, { signal })
  if ('cause' in found) return undefined
  const { docker, containers, chosen } = found
  const airflow = containers.filter(({ id }) => chosen.some((one) => one.id === id))
  const named = containers.filter(
    ({ isRunning, names }) =>
      isRunning &&
      [...names].some(([network, own]) => own.includes(host) && airflow.some((one) => one.names.has(network))),
  )
  const [database] = named
  if (database === undefined) return undefined
  if (named.some((one) => one.isAirflowImage || componentOf(one) !== undefined))
    throw new CommandError(
      'rotation-provider',
      `the host ${host} is a container of Airflow, which must not see the login`,
    )
  const request = probeRequest(open, location)
  if (!(await (open.consent?.obtain(request) ?? isRecorded(open.config, request))))
    throw new CommandError('rotation-provider', `no consent to run ${request.target}`, {
      hint: `if you trust this folder, run \`${commandLine('rotate --check', open.environment)} --trust\``,
    })
  return ({ path, port }) =>
    openPipe(docker.program, ['exec', '--interactive', database.id, 'bash', '-c', RELAY, path, `${port}`], docker)
}
