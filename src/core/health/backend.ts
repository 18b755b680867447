/** Fails if Airflow's settings have the provider's class, unless the user chose it. The probe checks what really runs. */
import { readsKwargsCommand } from '../../airflow/settings.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { accessOf, hasExternalLogin } from '../../hub/index.ts'
import { servicesOf } from '../credentials/managed-files.ts'
import type { Session } from '../entries/find.ts'
import { USE_WHEEL } from '../runtime/backend-choice.ts'
import { needsUpgrade } from '../runtime/environment-record.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { type Outcome, problem } from './outcome.ts'

/** Plenum's backend has been the default since this revision. */
const BACKEND_REVISION = 1

const MESSAGE = "Airflow has the provider's secrets backend, so tasks get old values or defaults during a Vault outage"

export function mayLackBackend(open: OpenHub): boolean {
  return (
    open.lacksBackendKey === true || (open.hub.airflow.backend !== 'provider' && backendObstacle(open) !== undefined)
  )
}

export async function checkBackend(session: Session): Promise<Outcome> {
  const step =
    backendObstacle(session) ?? ((await hasUnchosenBackend(session)) ? `run ${plenum('upgrade')}` : undefined)
  if (step === undefined) return { summary: "the generated settings have Plenum's secrets backend", findings: [] }
  return { findings: [problem(MESSAGE, step, { evidence: 'plenum.yaml' })] }
}

/** This machine's settings cannot show that another machine has set the environment up with the provider's class. */
export async function hasUnchosenBackend(open: OpenHub & Pick<Session, 'client' | 'signal'>): Promise<boolean> {
  return (
    open.lacksBackendKey === true &&
    (open.hub.airflow.backend === undefined || (await needsUpgrade(open, BACKEND_REVISION)) === true)
  )
}

/** Returns what the user must do before Plenum can deliver its backend. */
export function backendObstacle({ hub, target, run, environment }: OpenHub): string | undefined {
  const { backend, version } = hub.airflow
  if (!readsKwargsCommand(version))
    return 'upgrade Airflow to 2.6.2 or later, or accept that with `airflow.backend: provider` in plenum.yaml'
  const hasOwnSettings =
    accessOf(hub, target).roles.some(hasExternalLogin) || servicesOf(run.credentials(environment, 'airflow')).length > 0
  return hasOwnSettings && backend !== 'wheel' ? USE_WHEEL : undefined
}
