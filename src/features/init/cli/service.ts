/** Adds the Vault service to a new hub's compose file, with the wiring step of `plenum adopt`. */
import { plenum } from '../../../base/findings/command-line.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { silent } from '../../../core/runtime/observer.ts'
import { processEnvOf } from '../../../core/runtime/process-env.ts'
import { requireDocker } from '../../../core/runtime/service/docker.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { showSummary } from '../../adopt/cli/index.ts'
import { adopt, type Adoption, type AdoptOptions } from '../../adopt/index.ts'
import type { HubDraft } from '../create.ts'

export type ServiceOptions = GlobalOptions & Pick<AdoptOptions, 'yes' | 'dryRun'>

/** Changes no file. @throws {CommandError} if the project cannot have the service */
export async function requireServiceFits(draft: HubDraft, options: ServiceOptions): Promise<void> {
  const pull = options.dryRun !== true
  await interruptible((signal) => requireDocker(processEnvOf(options), { folder: draft.folder, pull, signal }))
  const [obstacle] = (await wire(draft, options, { dryRun: true })).left
  if (obstacle !== undefined)
    throw new CommandError('service-unavailable', `cannot add the Vault service: ${obstacle.text}`, {
      hint: `nothing was changed; ${plenum('adopt')} shows the steps for this project`,
    })
}

/** Returns the commands that start Airflow. @throws {CommandError} */
export async function addService(draft: HubDraft, options: ServiceOptions, screen: Screen): Promise<readonly string[]> {
  const { next, left } = await wire(draft, options, { show: (proposal) => showSummary(proposal, screen) })
  if (left[0] !== undefined) throw new CommandError('adopt-unfinished', left[0].text)
  return next
}

function wire(
  { folder }: HubDraft,
  { processEnv, consent }: ServiceOptions,
  how: Partial<AdoptOptions>,
): Promise<Adoption> {
  return interruptible((signal) =>
    adopt(folder, {
      processEnv,
      consent,
      signal,
      environment: 'dev',
      skip: ['secrets', 'database', 'code', 'proof'],
      allowDirty: true,
      observer: silent,
      show: () => undefined,
      mayRun: async () => false,
      approve: async () => true,
      givesConsent: false,
      ...how,
    }),
  )
}
