/**
 * Exports the values that Airflow would read from Vault.
 *
 * Invariant: every selected entry is either exported or reported as omitted.
 */
import { type ExportedConnection, exportedConnection, providerOf, readStoredVariable } from '../../airflow/index.ts'
import { mapBounded } from '../../base/concurrency/index.ts'
import { type Sensitive, visible } from '../../base/sensitive/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import type { Entry } from '../../core/entries/entry.ts'
import { inSession, entryMissingError, nameOf, type Session } from '../../core/entries/find.ts'
import type { OperationOptions } from '../../core/runtime/observer.ts'
import { type OpenHub, requireProject } from '../../core/runtime/open-hub.ts'
import type { ObjectKind } from '../../hub/index.ts'
import { readSecret, type SecretData } from '../../vault/index.ts'
import type { EnvFormat } from '../../core/env-files/env-text.ts'
import { readEnvVarItems, selectEnvVars } from './env-vars.ts'
import { type ExportFormat, formatItems, type Formatted, type Item, type LeftOut } from './formats.ts'
import { type Scope, selectEntries, type Selection } from './select.ts'
import { denied } from '../../core/entries/refusals.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface ExportOptions extends OperationOptions, Omit<Scope, 'kinds'> {
  readonly format: ExportFormat
  readonly quoting?: EnvFormat | undefined
  /** If true and the embedded server is stopped, its data is read from disk without starting it. Default: false. */
  readonly dryRun?: boolean | undefined
}

export type Export = Formatted & Omit<Selection, 'entries'>

const KINDS: Readonly<Record<ExportFormat, readonly ObjectKind[]>> = {
  connections: ['connection'],
  variables: ['variable'],
  dotenv: ['connection', 'variable'],
}

/** @throws {CommandError | VaultError} */
export async function exportEntries(hub: OpenHub, options: ExportOptions): Promise<Export> {
  const { format, quoting, project, ids, observer, signal } = options
  if (project !== undefined) requireProject(hub.hub, project)
  // Open the session in `change` mode, so that every read appears in the audit log. This mode starts the embedded
  // server if needed. A read-only session would read a copy of the server's data instead.
  return inSession(hub, { observer, signal, isDryRun: options.dryRun }, 'change', async (session) => {
    const { variables, otherIds } =
      format === 'dotenv' ? await selectEnvVars(session, options) : { variables: [], otherIds: ids }
    const { entries, ...rest } =
      ids.length > 0 && otherIds.length === 0
        ? { entries: [], unseenFolders: [], serviceSecrets: 0 }
        : await selectEntries(session, { kinds: KINDS[format], project, ids: otherIds }, variables)
    const sorted = entries.toSorted((a, b) => (`${a.kind} ${a.id}` < `${b.kind} ${b.id}` ? -1 : 1))
    const read = await mapBounded(sorted, session.client.pace, (entry) => readItem(session, entry))
    read.push(...(await readEnvVarItems(session, variables)))
    const formatted = formatItems(
      read.filter((one) => 'value' in one),
      format,
      quoting,
    )
    return { ...formatted, ...rest, leftOut: [...read.filter((one) => 'reason' in one), ...formatted.leftOut] }
  })
}

async function readItem(session: Session, entry: Entry): Promise<Item | LeftOut> {
  const { client, mount, signal } = session
  const { kind, id, project, path } = entry
  const named = { kind, id, project }
  const read = await unlessDenied(() => readSecret(client, mount, path, { exactNumbers: true, signal }))
  if (read === 'hidden')
    return {
      ...named,
      reason: 'your token is not allowed to read it',
      hint: (await denied(session, entry, 'read')).hint,
    }
  if (read.kind !== 'found')
    return { ...named, reason: 'it has no value in Vault', hint: entryMissingError(session, entry).hint }
  const value = valueOf(session, entry, read.data)
  if (typeof value !== 'string') return { ...named, value }
  return { ...named, reason: visible(value), hint: `fix it with ${plenum(`edit ${nameOf(session, entry)}`)}` }
}

/** Returns the entry's value as Airflow reads it, or a plain string that explains why Airflow cannot read it. */
function valueOf(
  { hub }: Session,
  { kind, id }: Entry,
  data: SecretData,
): Sensitive<ExportedConnection | string> | string {
  if (kind === 'connection') return exportedConnection(id, data, providerOf(hub.airflow.provider).generation)
  const reading = readStoredVariable(data)
  return reading.kind === 'variable'
    ? reading.value
    : 'Airflow cannot read it: its "value" field is missing or not a string'
}
