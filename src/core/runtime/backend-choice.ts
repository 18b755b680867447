/**
 * Decides which secrets backend an environment gets if plenum.yaml names none.
 *
 * Invariant: Airflow does not start with a class that it cannot import. So an environment that was set up with the
 * provider's class keeps it, as an undefined `airflow.backend`, until its Airflow has imported Plenum's.
 */
import { BACKEND, type BackendChoice, PLENUM_BACKEND } from '../../airflow/settings.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { Hub, HubFiles, VaultTarget } from '../../hub/index.ts'
import { withSettings } from '../../hub/pages.ts'
import type { RunFolder } from './run-folder.ts'

/** The part of an open hub that the choice depends on. */
interface Opened {
  readonly hub: Hub
  readonly environment: string
  readonly target: VaultTarget
  readonly files: HubFiles
  readonly run: RunFolder
  readonly lacksBackendKey?: boolean
}

interface Evidence {
  /** The text of the environment's settings file on this machine. */
  readonly settings: string
  /** Whether the settings are in a committed compose or values file, which only `adopt` changes. */
  readonly isAdopted: boolean
  /** Whether the environment's record in Vault allows Plenum's class. Undefined if there is none, or it was not read. */
  readonly isAllowed: boolean | undefined
}

function impliedBackend({ settings, isAdopted, isAllowed }: Evidence): 'plenum' | undefined {
  if (settings.includes(PLENUM_BACKEND)) return 'plenum'
  if (isAdopted) return undefined
  return (isAllowed ?? !settings.includes(BACKEND)) ? 'plenum' : undefined
}

/** Does nothing if plenum.yaml has the key. Before you hand out settings, use `withRecordedBackend`. */
export function withImpliedBackend<T extends Opened>(open: T, isAllowed?: boolean): T {
  const { hub, target, run, environment, files, lacksBackendKey } = open
  if (lacksBackendKey !== true) return open
  const settings = Buffer.from(files.read(run.airflowEnv(environment)) ?? '').toString()
  const isAdopted = hub.airflow.compose === true || target.chartValues !== undefined
  return withBackend(open, impliedBackend({ settings, isAdopted, isAllowed }))
}

export function withBackend<T extends Opened>(open: T, backend: BackendChoice | undefined): T {
  const { airflow } = open.hub
  return airflow.backend === backend
    ? open
    : { ...open, hub: withSettings(open.hub, { airflow: { ...airflow, backend } }) }
}

export const USE_WHEEL =
  'install the wheel plenum-airflow for every Airflow process, and set `airflow.backend: wheel` in plenum.yaml (docs/reference/secrets-backend.md)'

/** For settings that come without a folder for PYTHONPATH. `place` says where they go. @throws {CommandError} */
export function requireNoCopiedBackend({ hub }: Opened, place: string, hint: string = USE_WHEEL): void {
  if (hub.airflow.backend === 'plenum')
    throw new CommandError('airflow-needs-wheel', `Plenum cannot deliver its secrets backend to ${place}`, { hint })
}
