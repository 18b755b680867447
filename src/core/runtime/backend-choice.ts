/** Decides which secrets backend an environment gets if plenum.yaml names none. */
import { BACKEND, type BackendChoice } from '../../airflow/settings.ts'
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
}

/**
 * The default is Plenum's. But Airflow does not start with a class that it cannot import, so existing settings keep the
 * provider's, as an undefined `airflow.backend`, until `plenum upgrade` sets the key.
 */
export function withDefaultBackend<T extends Opened>(open: T): T {
  const { hub, target, run, environment, files } = open
  // Adopt's settings are in a committed compose or values file.
  if (hub.airflow.backend !== undefined || hub.airflow.compose === true || target.chartValues !== undefined) return open
  return Buffer.from(files.read(run.airflowEnv(environment)) ?? '').includes(BACKEND)
    ? open
    : withBackend(open, 'plenum')
}

export function withBackend<T extends Opened>(open: T, backend: BackendChoice): T {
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
