/** Gives an Airflow in containers the Vault service, unless plenum.yaml has an address for its Vault. */
import { plenum } from '../../../base/findings/command-line.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { requireCurrentWiring } from '../../../core/runtime/old-wiring.ts'
import { HUB_FILE, type OpenHub } from '../../../core/runtime/open-hub.ts'
import { requireDocker } from '../../../core/runtime/service/docker.ts'
import { hasEarlierStore } from '../../../core/runtime/service/earlier-store.ts'
import { setValue } from '../../../hub/index.ts'
import { withEnvironment } from '../model/environments.ts'
import { namesEnvironment } from '../project/old-files.ts'
import type { Project } from '../project/project.ts'

interface Options {
  readonly environment: string
  readonly dryRun?: boolean | undefined
  readonly signal: AbortSignal
  /** Whether the project has no plenum.yaml yet. */
  readonly isNew: boolean
}

/**
 * Returns the edit of plenum.yaml, if it needs one. `early` is the hub with the Vault that it has or gets by default.
 * @throws {CommandError}
 */
export async function chooseVault(
  project: Project,
  early: OpenHub,
  { environment, dryRun, signal, isNew }: Options,
): Promise<((text: string) => string) | undefined> {
  requireCurrentWiring(early)
  const { kind } = early.target
  if (kind === 'remote' || !project.hasContainers) return undefined
  if (kind === 'embedded' && !isNew && (hasEarlierStore(early) || namesEnvironment(project, environment)))
    throw usageError(
      `Airflow runs in containers, which cannot reach the embedded server of ${environment}`,
      `set \`vault: service\` for ${environment} in ${HUB_FILE}, run ${plenum('upgrade', environment)} to move your values, and run this command again`,
    )
  await requireDocker(project.env.all(), { folder: project.folder, pull: dryRun !== true, signal })
  if (kind === 'service') return undefined
  return (text) => setValue(withEnvironment(text, [environment, 'vault'], 'service'), ['airflow', 'compose'], true)
}
