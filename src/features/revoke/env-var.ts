/**
 * Revokes one environment variable. A policy can deny only a whole secret, so this writes a version without the field.
 *
 * Invariant: no version is deleted, and plenum.yaml is not edited, because other environments have their own values.
 */
import { abridged } from '../../base/text/plural.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { logRevocation } from '../../core/backups/log-revocation.ts'
import { patchOf, readContent, replacing, withChanges } from '../../core/entries/content.ts'
import { copiersOf, type Entry, titleOf, versionOf } from '../../core/entries/entry.ts'
import { type NamedEnvVar, servedFromError } from '../../core/entries/env-vars.ts'
import { entryNamed, findEntry, type Session } from '../../core/entries/find.ts'
import { envFileWith } from '../../core/entries/outside-vault.ts'
import { restartNotes } from '../../core/entries/restart-notes.ts'
import { withFieldNames, type Write, writeSteps } from '../../core/entries/write.ts'
import { fieldAddress, recordRevoked } from '../../core/replaced/index.ts'
import { warn } from '../../core/runtime/observer.ts'
import { shown } from '../../core/runtime/open-hub.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import type { AccessOptions, AccessStep } from '../../core/runtime/steps.ts'
import { setHint } from '../../hub/external.ts'
import { assembleData } from '../../hub/index.ts'
import { readersOf, type ReadsFound } from './readers.ts'
import type { Replacement } from './replace.ts'
import { fieldsWithRevokedValues, valuesNotRecorded } from './values.ts'
import { plenum } from '../../base/findings/command-line.ts'

interface EnvVarRevocation extends Pick<AccessOptions, 'approve'>, PreviewOptions {
  readonly of: string
  readonly isDrill: boolean
  readonly since: number
  readonly auditLogs: readonly string[]
}

interface RevokedEnvVar extends ReadsFound {
  readonly steps: readonly string[]
  readonly gaps: readonly string[]
  readonly milliseconds: number
  readonly reach: readonly Replacement[]
}

/** Returns undefined if the user did not approve. @throws {CommandError | VaultError} */
export async function revokeEnvVar(
  session: Session,
  variable: NamedEnvVar,
  { of, isDrill, since, auditLogs, approve, preview }: EnvVarRevocation,
): Promise<RevokedEnvVar | undefined> {
  const { name, field, entry: declared } = variable
  if (declared.kind !== 'secret' || !declared.external)
    throw servedFromError(session, variable, (entry) => `run ${plenum(`revoke ${entry}`)} to revoke that entry`)
  const entry = await findEntry(session, `secret:${declared.id}`)
  const names = declared.envVars?.flatMap((one) => (one.field === field ? one.name : [])) ?? []
  const steps = [
    `remove the value of ${names.join(', ')} from Vault: any program that needs it STOPS WORKING at its next start`,
    'record that value and its earlier ones as revoked, so that they do not come back from a file, another environment or a backup',
    'delete no version: earlier ones stay readable, so replace the value where it was issued',
  ]
  for (const step of steps) preview?.(step)
  if (!isDrill && !(await approve(steps, session.client.address))) return undefined
  const began = performance.now()
  const gaps = isDrill ? [] : await removeValue(session, entry, field)
  const milliseconds = Math.round(performance.now() - began)
  if (!isDrill) {
    await logRevocation(session, session, { kind: 'revoked', name: fieldAddress(entry, field) })
    const others = await fieldsWithRevokedValues(session)
    if (others.length > 0) gaps.push(`a revoked value is also stored in ${abridged(others, 8)}: revoke those too`)
  }
  for (const one of copiersOf(session.hub, entry).filter(({ from }) => from === field))
    gaps.push(`${titleOf(one.entry)} gets a value from ${name}, so it must be revoked too`)
  for (const one of new Set([...names, field])) {
    const file = envFileWith(session, one)
    if (file !== undefined)
      gaps.push(`${shown(file)} still sets ${one}, so Compose and whatever else loads that file KEEP its value`)
  }
  for (const gap of gaps) warn(session.observer, gap)
  const text = `earlier versions stay readable: REPLACE IT where it was issued, then ${setHint(session.hub, variable)}`
  const reach = [{ entry: of, state: 'by-hand', text, sources: restartNotes(session, declared, [field]) }] as const
  return { steps, gaps, milliseconds, reach, ...(await readersOf(session, [entry], auditLogs, since)) }
}

/** Returns the steps that revoke a logged field again, or undefined if `logged` is no field's address. */
export async function fieldRevocationSteps(session: Session, logged: string): Promise<AccessStep[] | undefined> {
  const [, name, field = ''] = /^(secret:[\w./-]+)#(.+)$/s.exec(logged) ?? []
  if (name === undefined) return undefined
  const take = async (): Promise<void> => {
    for (const gap of await removeValue(session, await findEntry(session, name), field)) warn(session.observer, gap)
  }
  const isStored = (await entryNamed(session, name))?.stored !== undefined
  return isStored ? [{ says: [`revoke ${field} of ${name}`], take }] : []
}

/** The record comes first, so that an interrupted run cannot leave a gap that `plenum up` fills with the same value. */
async function removeValue(session: Session, entry: Entry, field: string): Promise<string[]> {
  const recorded = await unlessDenied(() => recordRevoked(session, [{ ...entry, version: versionOf(entry), field }]))
  const content = await readContent(session, entry)
  const gone = [...(content?.fields.keys() ?? [])].filter((one) => `${one}.`.startsWith(`${field}.`))
  if (content !== undefined && gone.length > 0) {
    const after = withChanges(content.fields, replacing(gone, new Map()))
    const write: Write = content.data
      ? { kind: 'put', data: assembleData(entry.kind, after) }
      : { kind: 'patch', data: patchOf(content.fields, after) }
    const { save, mark } = writeSteps(session, entry, withFieldNames(write, content.data))
    await save()
    await mark()
  }
  return recorded === 'hidden' ? [valuesNotRecorded()] : []
}
