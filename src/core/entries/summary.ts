/** Summarizes an entry without its values: the sources of its fields, its version and any problems. Pure. */
import { relative } from 'node:path'
import type { EnvVar } from '../../hub/hub.ts'
import {
  describeReference,
  type Hub,
  isImportedOrSynced,
  isMarkedFor,
  isOverridden,
  type Reference,
  URI_FIELD,
} from '../../hub/index.ts'
import { isFromUi, wasApplied } from '../../hub/formats/marks.ts'
import { expiryDate } from '../reconcile/expiry.ts'
import { type Entry, expiresAt, isInSync, isLive, type Kind } from './entry.ts'
import { type Authorship, authorshipOf, type Trace, type Writer, writerOf } from './writers.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { envNameOf } from '../../hub/env-var-entry.ts'
import { entriesWithId } from '../../hub/pages.ts'
import { isSharedWith } from './team-copies.ts'

export interface EntrySummary extends Omit<Authorship, 'writtenAt'> {
  readonly kind: Kind
  readonly id: string
  readonly project: string | null
  readonly path: string
  readonly isDeclared: boolean
  /**
   * Set if the entry was created in the web UI and `plenum declare` has not declared it yet. This does not count as a
   * problem.
   */
  readonly awaitsDeclaration?: true
  /** The distinct sources of the fields, such as `plenum.yaml`, `$NAME`, `generated` or `Vault`. */
  readonly sources: readonly string[]
  readonly version: number | null
  /** ISO 8601. */
  readonly writtenAt: string | null
  /** A problem that needs attention, or null. */
  readonly problem: string | null
  /** The name of the environment variable that this entry is. */
  readonly envVar?: string
  /** The environment variables whose values the entry has. */
  readonly envVars?: readonly EnvVar[]
}

/** Returns the entry's summary. `loss` is the reason why Airflow cannot read the entry, if any. */
export function summaryOf(
  hub: Hub,
  entry: Entry,
  loss: string | undefined,
  isPrivate: boolean,
  identify: (trace: Trace) => Writer = writerOf,
): EntrySummary {
  const { kind, id, project = null, path, declared, stored } = entry
  const [newest, envVar] = [stored?.versions.at(-1), envNameOf(entry)]
  const fields = declared?.external === false ? [...declared.fields.keys()] : ['']
  return {
    kind,
    id,
    project,
    path,
    ...(envVar && { envVar }),
    ...(declared?.envVars && { envVars: declared.envVars }),
    isDeclared: declared !== undefined,
    ...(declared === undefined &&
      isLive(stored) &&
      isFromUi(stored?.customMetadata ?? {}, hub.name) && { awaitsDeclaration: true }),
    sources: [...new Set(fields.map((field) => sourceOf(hub, entry, field)))],
    version: newest?.version ?? null,
    ...(stored && newest ? authorshipOf(stored, newest, identify) : { writtenAt: null, ...identify({}) }),
    problem: loss === undefined ? problemOf(hub, entry, isPrivate) : `Airflow cannot read this entry: ${loss}`,
  }
}

export function sourceOf(hub: Hub, { declared }: Entry, field: string): string {
  const reference: Reference | undefined = declared?.fields.get(field) ?? declared?.fields.get(URI_FIELD)
  if (declared === undefined || reference === undefined) return 'Vault'
  if (reference.kind !== 'literal') return describeReference(reference, hub)
  if (isOverridden(declared, field)) return `overrides of ${declared.override?.environment}`
  return declared.at.file === hub.file ? 'plenum.yaml' : relative(hub.folder, declared.at.file)
}

/** Checks whether the next apply will delete the entry unless it is added to plenum.yaml. */
export function needsDeclaration(hub: Hub, { stored }: Entry): boolean {
  return (
    stored !== undefined && isMarkedFor(stored.customMetadata, hub.name) && !isImportedOrSynced(stored.customMetadata)
  )
}

/** Returns a warning and its hint if a restored entry is not declared. `name` is the entry's name on the command line. */
export function undeclaredWarning(hub: Hub, entry: Entry, name: string): [text: string, hint: string] | undefined {
  if (entry.declared !== undefined) return undefined
  const risk = needsDeclaration(hub, entry) ? `, so the next ${plenum('apply')} will delete it` : ''
  return [
    `${name} is not declared in plenum.yaml${risk}`,
    `restore its declaration from git, or run ${plenum(`declare ${name}`)}`,
  ]
}

/** A team's DAGs get the team's own entry instead of a shared one with the same ID. */
function sharerOfSameId(hub: Hub, { kind, id, project, declared }: Entry): string | undefined {
  if (hub.teams !== 'apart' || declared !== undefined || project === undefined) return undefined
  return entriesWithId(hub, id).find((one) => one.kind === kind && isSharedWith(one, project))?.project
}

/** In a private store, an undeclared entry may be another branch's. */
function problemOf(hub: Hub, entry: Entry, isPrivate: boolean): string | null {
  const { declared, stored } = entry
  if (!isLive(stored)) return stored === undefined ? 'missing in Vault' : 'deleted in Vault'
  const expiry = expiresAt(stored)
  const sharer = sharerOfSameId(hub, entry)
  const problems = [
    !declared && !isPrivate && needsDeclaration(hub, entry) && 'not declared: the next apply will delete it',
    declared?.external === false &&
      !isInSync(stored) &&
      (wasApplied(stored?.customMetadata ?? {}) ? 'changed in Vault since the last apply' : 'not applied yet'),
    sharer && `it hides the ${entry.kind} that ${sharer} shares: save it under another ID, then delete it`,
    expiry !== undefined && `Vault will delete it on ${expiryDate(expiry)} (delete_version_after)`,
  ]
  return problems.filter(Boolean).join('; ') || null
}
