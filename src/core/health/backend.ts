/** Fails if Airflow's settings have the provider's class, unless the user chose it. The probe checks what really runs. */
import { readsKwargsCommand } from '../../airflow/settings.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { accessOf, hasExternalLogin } from '../../hub/index.ts'
import { servicesOf } from '../credentials/managed-files.ts'
import type { Session } from '../entries/find.ts'
import { USE_WHEEL } from '../runtime/backend-choice.ts'
import { withRecordedBackend } from '../runtime/check-environment.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { type Outcome, problem } from './outcome.ts'

const MESSAGE = "Airflow has the provider's secrets backend, so tasks get old values or defaults during a Vault outage"

export function mayLackBackend(open: OpenHub): boolean {
  return (
    open.lacksBackendKey === true || (open.hub.airflow.backend !== 'provider' && missingStep(open, open) !== undefined)
  )
}

export async function checkBackend(session: Session): Promise<Outcome> {
  const step = missingStep(session, await withRecordedBackend(session, session))
  if (step === undefined) return { summary: "the generated settings have Plenum's secrets backend", findings: [] }
  return { findings: [problem(MESSAGE, step, { evidence: 'plenum.yaml' })] }
}

/** `next` has the backend that `plenum up` would write. */
function missingStep({ hub, target, run, environment }: OpenHub, next: OpenHub): string | undefined {
  const { backend, version } = next.hub.airflow
  if (!readsKwargsCommand(version))
    return 'upgrade Airflow to 2.6.2 or later, or accept that with `airflow.backend: provider` in plenum.yaml'
  const hasOwnSettings =
    accessOf(hub, target).roles.some(hasExternalLogin) || servicesOf(run.credentials(environment, 'airflow')).length > 0
  if (hasOwnSettings && backend !== 'wheel') return USE_WHEEL
  if (backend !== undefined)
    return hub.airflow.backend === undefined ? `run ${plenum('up')}, and restart Airflow` : undefined
  if (target.chartValues !== undefined) return `run ${plenum('adopt --update-release')}, then upgrade the release`
  if (hub.airflow.compose === true) return `run ${plenum('adopt')}, ${plenum('up')} and \`docker compose up -d\``
  return `start Airflow with ${plenum('run')} or install the wheel plenum-airflow, then run ${plenum('verify')}, which checks that Airflow can import Plenum's (docs/reference/secrets-backend.md#switch-an-existing-hub)`
}
