/**
 * What `plenum up` does once the hub's Vault runs, embedded or not: apply, issue credentials, write Airflow's files,
 * verify.
 */
import { renderSettings } from '../airflow/index.ts'
import { accessOf, readersOf, shortRoleName, type ResolvedEntry } from '../hub/index.ts'
import type { VaultClient } from '../vault/index.ts'
import { settingsFile } from './airflow-files.ts'
import { type ApplyResult, carryOut, NOTHING_DONE } from './carry-out.ts'
import { compareWithVault } from './compare.ts'
import { CommandError } from './failure.ts'
import { type OpenHub, shown } from './open-hub.ts'
import { equipReaders } from './equip-readers.ts'
import type { Endpoint } from './endpoint.ts'
import { publishAfter } from './publish.ts'
import { warnOfEndings } from './renewal/warnings.ts'
import { leftAloneOf, type UpReport } from './up-report.ts'
import { verifyWithCredentials } from './verify-roles.ts'
import { type Approve, type Observer, warn } from './observer.ts'

export interface ReadyOptions {
  readonly resolved: readonly ResolvedEntry[]
  readonly endpoint: Endpoint
  readonly client: VaultClient
  readonly overwrite: boolean
  readonly atOnce?: boolean | undefined
  readonly observer: Observer
  readonly signal: AbortSignal
  readonly approve: Approve
}

/** `undefined` when the plan was not approved. */
export async function makeReady(hub: OpenHub, options: ReadyOptions): Promise<UpReport | undefined> {
  const { resolved, endpoint, client, overwrite, atOnce, observer, signal, approve } = options
  const access = accessOf(hub.hub, hub.target)
  const plan = await compareWithVault(hub, { access, resolved, client, overwrite, atOnce, observer, signal })
  const idle = plan.changes.length === 0
  // The embedded server is this person's own, so `up` changes it without a question.
  if (!idle && endpoint.kind !== 'embedded' && !(await approve(plan, endpoint))) return undefined
  const apply = idle ? NOTHING_DONE : await carryOut(hub, plan, { access, resolved, client, observer, signal })
  if (signal.aborted) throw interrupted(apply)
  await publishAfter(hub.hub, plan, apply, { client, observer, signal })

  const { credentials, settings } = await equipReaders(hub, access, { endpoint, client, signal })
  for (const warning of settings.warnings) warn(observer, warning)
  await warnOfEndings(hub, access, endpoint.storeId, observer)
  const verify = await verifyWithCredentials(hub, { access, endpoint, observer, signal })

  return {
    hub: hub.hub.name,
    environment: hub.environment,
    vault: {
      kind: endpoint.kind,
      address: endpoint.address,
      containers: endpoint.containers?.address,
      data: endpoint.kind === 'embedded' ? shown(hub.run.home) : undefined,
    },
    apply,
    leftAlone: leftAloneOf(plan),
    credentials,
    verify,
    airflow: {
      file: shown(hub.run.airflowEnv(hub.environment)),
      lines: renderSettings(settings, 'env')
        .split('\n')
        .filter((line) => line !== '' && !line.startsWith('#')),
      example: verify.lookups.find(({ kind, outcome }) => kind === 'connection' && outcome.kind === 'resolved')?.id,
    },
    teams: hub.hub.teams && {
      state: hub.hub.teams,
      settings: readersOf(access).map((role) => ({ role: shortRoleName(role), file: shown(settingsFile(hub, role)) })),
    },
  }
}

function interrupted({ done, left, notDone }: ApplyResult): CommandError {
  return new CommandError('interrupted', `interrupted: ${done.length} applied, ${left + notDone.length} left`, {
    hint: 'run it again: it goes on where it stopped',
  })
}
