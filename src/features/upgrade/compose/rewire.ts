/**
 * Gives a Compose project from any release today's wiring: moves the values, removes the old wiring, and lets adopt
 * write the new one. Adopt's undo record covers both edits, so `plenum adopt --undo` still reaches the original files.
 */
import { plenum } from '../../../base/findings/command-line.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { writePublicFile } from '../../../base/system/public-files.ts'
import { silent, warn } from '../../../core/runtime/observer.ts'
import { hasOldEnvironment, hasOldWiring, OLD_ENVIRONMENT } from '../../../core/runtime/old-wiring.ts'
import { HUB_FILE, type OpenHub, openHub, openHubText, readHubFile } from '../../../core/runtime/open-hub.ts'
import { composeFolder } from '../../../core/runtime/served.ts'
import { requireDocker } from '../../../core/runtime/service/docker.ts'
import { hasEarlierStore } from '../../../core/runtime/service/earlier-store.ts'
import { VAULT_SERVICE } from '../../../core/runtime/service/names.ts'
import { requireOwnStore } from '../../../core/runtime/service/problems.ts'
import { requireStoreConsent } from '../../../core/runtime/store-location.ts'
import {
  adopt,
  type Adoption,
  type AdoptOptions,
  hasOldFiles,
  namesEnvironment,
  type Project,
  projectOf,
} from '../../adopt/index.ts'
import type { Migration, UpgradeContext, UpgradeStep } from '../migration.ts'
import { announceMove, moveStore } from './move-store.ts'
import { type OldStore, readOldStore } from './old-store.ts'
import { newestOf } from './replicate.ts'
import { HOST_NAME, unwire, withVaultKind } from './unwire.ts'

export const rewireCompose: Migration = async (context) => {
  const open = openHub({ ...context.options, isUpgrading: true }, silent, 'unchecked')
  if (open.target.kind !== 'service' && !hasOldWiring(open)) return undefined
  const project = projectOf(open)
  const isNamed = [open.environment, OLD_ENVIRONMENT].some((name) => namesEnvironment(project, name))
  const isOld = open.target.kind === 'service' ? hasOldFiles(project, open) : isNamed
  if (isOld || lacksService(project)) return planRewiring(open, project, context)
  return hasOldWiring(open) ? planClosing(open) : undefined
}

/** Whether the compose file serves every environment, but has only an embedded server for development. */
function lacksService(project: Project): boolean {
  const folder = composeFolder(project.folder)
  const isShared = project.airflow().some(({ mounts }) => mounts.some(({ source }) => source.startsWith(folder)))
  return isShared && !project.containers().some(({ name }) => name === VAULT_SERVICE)
}

/** For an embedded server that was open to containers, although no compose file depends on it. */
function planClosing({ hub, environment }: OpenHub): UpgradeStep {
  return {
    changes: [`edit ${HUB_FILE}: close the embedded server of ${environment} to containers`],
    async run() {
      const mergesOld = environment === 'dev' && hasOldEnvironment(hub)
      writePublicFile(hub.file, withVaultKind(readHubFile(hub.file), { environment, vault: 'embedded', mergesOld }))
      return [
        `If containers need ${environment}, set \`vault: service\` for it, and run ${plenum('upgrade', environment)} again.`,
      ]
    },
  }
}

async function planRewiring(open: OpenHub, project: Project, context: UpgradeContext): Promise<UpgradeStep> {
  const { environment, target } = open
  const { observer, signal } = context
  await requireDocker(open.env.all(), { folder: project.folder, pull: false, signal })
  const options = { ...context.options, isUpgrading: true }
  const mergesOld = hasOldEnvironment(open.hub)
  const edit = (text: string): string => withVaultKind(text, { environment, vault: 'service', mergesOld })
  const hub = openHubText(open.hub, edit(readHubFile(open.hub.file)), options, silent, 'unchecked')
  const moves = target.kind === 'embedded'
  if (moves) requireStoreConsent(open)
  else requireOwnStore({ ...open, isUpgrading: false })
  const old = moves ? await readOldStore(hub, context) : undefined
  const keepsHost = old === undefined || old.service !== undefined || usesHost(project, old)
  const rewiring: AdoptOptions = {
    ...options,
    signal,
    file: project.deployment.isNamed === true ? project.composeFiles() : undefined,
    baseline: { hub: edit, files: (fresh) => unwire(fresh, keepsHost) },
    // The key overrules adopt's doubts about PYTHONPATH, as --backend does.
    ...(open.lacksBackendKey !== true && open.hub.airflow.backend === 'plenum' && { backend: 'plenum' }),
    skip: ['secrets', 'database', 'code', 'proof'],
    allowDirty: true,
    observer: silent,
    show: () => undefined,
    mayRun: async () => false,
    approve: async () => true,
    givesConsent: false,
  }
  const { files, remarks } = expecting(
    'planned',
    await adopt(project.folder, { ...rewiring, dryRun: true }).catch(explain),
  )
  for (const { where, text, isDetail } of remarks) if (isDetail !== true) warn(observer, `${where}: ${text}`)
  return {
    changes: [
      ...(old === undefined ? [] : [announceMove(old, context)]),
      `connect Airflow to the Vault service: edit ${files.map(({ path }) => path).join(', ')}`,
    ],
    async run() {
      // A store that has moved before is no longer the newer one.
      if (moves) await moveStore(hub, hasEarlierStore(hub) ? 'old' : 'service', context)
      const { next } = expecting('done', await adopt(project.folder, { ...rewiring, dryRun: false }))
      return [
        `Run ${plenum('up', environment)}, and then \`${next.join(' && ').replace(' up -d', ' up -d --remove-orphans')}\`.`,
        `Commit the edits. Each teammate then runs ${plenum('upgrade', environment)} and ${plenum('up', environment)}.`,
      ]
    },
  }
}

/** Whether a value, a setting or code needs the name that the old wiring gave this machine. */
function usesHost(project: Project, { entries }: OldStore): boolean {
  return [
    ...entries.map((one) => JSON.stringify(newestOf(one)?.reveal() ?? null)),
    ...project.code().code.map(({ text }) => text),
    ...project.settings.map((path) => project.draft.read(path).replaceAll(/\S+ ?["']?host-gateway/g, '')),
  ].some((text) => text.includes(HOST_NAME))
}

/** Adopt's own advice names flags that this command does not have. */
function explain(error: unknown): never {
  if (!(error instanceof CommandError) || error.code !== 'adopt-not-editable') throw error
  throw new CommandError('upgrade-unfinished', `cannot rewire Airflow: ${error.message}`, {
    hint: `nothing was changed; fix this, and run the command again. In place of --backend, set airflow.backend in ${HUB_FILE}`,
  })
}

/** @throws {CommandError} */
function expecting(status: Adoption['status'], adoption: Adoption): Adoption {
  if (adoption.status === status && adoption.wouldStop !== true) return adoption
  throw new CommandError('upgrade-unfinished', `cannot rewire Airflow: ${adoption.left[0]?.text ?? 'nothing to edit'}`)
}
