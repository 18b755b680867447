/**
 * `plenum adopt -e ENV` on a host that is connected: lists the old copies, and deletes the rows if asked to.
 *
 * Invariant: it calls nothing removable before the running Airflow was seen to get it from Vault.
 */
import { fingerprintKey } from '../../../base/sensitive/index.ts'
import type { ProbedId } from '../../../core/probe/answer.ts'
import { type OperationOptions, silent, warn } from '../../../core/runtime/observer.ts'
import { type EnvironmentOptions, openHub } from '../../../core/runtime/open-hub.ts'
import { withVault } from '../../../core/runtime/with-vault.ts'
import { REVOKED } from '../../../core/switch-over/compare.ts'
import { readHubValues } from '../../../core/switch-over/vault-values.ts'
import { gatherFacts, projectFiles, rowUsesOf } from '../../doctor/index.ts'
import { requireContainerConsent, requireStackServed } from '../../import/index.ts'
import { type DatabaseOptions, isComposeServer, readProjectDatabase, stackOf } from '../survey/database.ts'
import { keptRowTexts, oldRows, type RowName, type RowsOutcome } from '../model/old-rows.ts'
import { whyRowIsUsed } from '../model/row-users.ts'
import type { Project } from '../project/project.ts'
import { deleteOldRows } from '../write/remove-rows.ts'
import { type EnvLines, envLinesOf } from './env-lines.ts'

export interface OldCopiesOptions extends EnvironmentOptions, OperationOptions, DatabaseOptions {
  /** Asks whether to delete the rows with these IDs. */
  readonly approveRows: (ids: readonly string[]) => Promise<boolean>
  readonly except?: readonly string[] | undefined
}

export interface OldCopies {
  readonly lines: readonly EnvLines[]
  readonly rows: readonly RowName[]
  /** Why the database was not read. */
  readonly unread: string | undefined
  /** Undefined if the rows were to stay. */
  readonly outcome: RowsOutcome | undefined
}

/** For a compose project. @throws {CommandError | ImportError | VaultError} */
export async function findOldCopies(project: Project, options: OldCopiesOptions): Promise<OldCopies> {
  const { observer, signal } = options
  const hub = openHub({ ...options, hub: project.folder }, silent, 'unchecked')
  await requireContainerConsent(project.folder, options, 'ask Airflow for its values')
  const inVault = await withVault({
    hub,
    observer,
    signal,
    async work(endpoint, user) {
      const all = await readHubValues(hub, { client: user, signal }, fingerprintKey())
      const declared = new Set(hub.hub.entries.map(({ kind, id }) => `${kind}:${id}`))
      const stored = all.filter(({ kind, id }) => kind === 'env' || kind === 'option' || declared.has(`${kind}:${id}`))
      const entries = stored.flatMap(({ kind, id, service, digests }): ProbedId | [] =>
        service === undefined && digests !== undefined && digests !== REVOKED ? { kind, id } : [],
      )
      // An old line overrides the option in Vault, so Airflow cannot show that one yet.
      const asked = entries.filter(({ kind }) => kind !== 'option')
      await requireStackServed(hub, await stackOf(project, signal), {
        endpoint,
        user,
        entries: asked,
        observer,
        signal,
      })
      return stored
    },
  })
  const except = [...(hub.hub.adoptExcept ?? []), ...(options.except ?? [])]
  const lines = envLinesOf(project, inVault, except)
  const database = await readProjectDatabase(project, options, { skips: false, isInstalled: false })
  if (!isComposeServer(database, project))
    return { lines, rows: [], outcome: undefined, unread: database.state === 'unread' ? database.why : undefined }
  const uses = rowUsesOf(await gatherFacts(projectFiles(project.folder, project.env.all())))
  const old = oldRows(database.reading.found, hub.hub.entries, except)
  const rows = old.filter((row) => whyRowIsUsed(uses, row) === undefined)
  for (const text of keptRowTexts(old, (row) => whyRowIsUsed(uses, row))) warn(observer, text)
  const isOrdered = rows.length > 0 && (await options.approveRows(rows.map(({ id }) => id)))
  const outcome = isOrdered ? await deleteOldRows({ hub, project }, database.source, rows, options) : undefined
  return { lines, rows: rows.map(({ kind, id }) => ({ kind, id })), outcome, unread: undefined }
}
