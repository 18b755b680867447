/** Shapes an entry for the list, and for the head of its page. Pure. */
import type { BrowsedEntry } from '../../entries/index.ts'
import type { ConnectionSummary } from '../../../hub/connection-summary.ts'
import { type DagUsage, dagUsage, usersText, usesOf } from './usage.ts'
import type { EntrySummary } from '../../../core/entries/summary.ts'
import type { EnvVar, SharedWith } from '../../../hub/hub.ts'
import { type Hub, namePrefix, peopleMount } from '../../../hub/index.ts'
import { type NextRotation, nextRotation } from './rotation.ts'
import type { Writer } from '../../../core/entries/writers.ts'
import { describeAuthor } from '../../../hub/formats/change-authors.ts'
import { isForAirflow } from '../../../hub/env-var-entry.ts'
import { isInSync, isLive } from '../../../core/entries/entry.ts'
import { isVaultOnly } from '../../../core/entries/sources.ts'
import { stateOf } from '../../../vault/kv2-history.ts'
export interface ListedEntry extends Pick<EntrySummary, 'kind' | 'id' | 'isDeclared' | 'envVar'> {
  /** For an entry that a hidden project shares, the project that gets it. */
  readonly project: string | undefined
  readonly state: 'there' | 'deleted' | 'destroyed' | 'missing'
  /** The newest version, with the time and the author of its value. */
  readonly written?: Written & { readonly version: number }
  /** Where its fields are changed. */
  readonly source: 'Vault' | 'both' | 'plenum.yaml'
  readonly connection?: ConnectionSummary | undefined
  readonly sharedBy?: string | undefined
  readonly sharedWith?: SharedWith
  /** The environment variables that have its value. The first is the entry itself, if `envVar` is set. */
  readonly variables?: readonly ListedVariable[]
  readonly issue?: Issue | undefined
  readonly rotation?: NextRotation | undefined
  /** Absent if it is not known. */
  readonly usage?: DagUsage | undefined
}

interface ListedVariable extends Pick<EnvVar, 'name' | 'field' | 'isFile' | 'isSetting'> {
  readonly isForAirflow: boolean
  readonly usage: DagUsage | undefined
}

export interface Written {
  /** Unix ms. */
  readonly at: number
  /** Empty if it is not known. */
  readonly by: string
}

interface Issue {
  /** `bad` means that a task does not get the entry's value. */
  readonly tone: 'warn' | 'bad'
  /** One word, for a table cell. */
  readonly label: string
  /** What `plenum list` says. */
  readonly text: string
}

export function describeEntry(hub: Hub, browsed: BrowsedEntry, now: number): ListedEntry {
  const { entry, summary, connection } = browsed
  const { kind, id, isDeclared, envVar, version, writtenAt } = summary
  const { declared, stored } = entry
  const newest = stored?.versions.at(-1)
  const state = newest && stateOf(newest)
  const isShared = declared !== undefined && !hub.projects.some(({ name }) => name === declared.project)
  const free = [...(declared?.fields.keys() ?? [])].map((field) => isVaultOnly(declared, field))
  const usageOf = (variable?: string): DagUsage | undefined => {
    const uses = usesOf(browsed, variable)
    return uses && dagUsage(uses)
  }
  return {
    kind,
    id,
    isDeclared,
    ...(envVar && { envVar }),
    project: isShared ? declared.sharedWith?.[0] : entry.project,
    state: state === 'kept' ? 'there' : (state ?? 'missing'),
    ...(version && writtenAt && { written: { version, at: Date.parse(writtenAt), by: authorText(hub, summary) } }),
    source: free.every(Boolean) ? 'Vault' : free.includes(true) ? 'both' : 'plenum.yaml',
    connection,
    ...(isShared
      ? { sharedBy: declared.project }
      : declared?.sharedWith?.length && { sharedWith: declared.sharedWith }),
    ...(declared?.envVars && {
      variables: declared.envVars.map((one) => {
        const { name, field, isFile, isSetting } = one
        return { name, field, isFile, isSetting, isForAirflow: isForAirflow(one), usage: usageOf(name) }
      }),
    }),
    issue: issueOf(browsed),
    rotation: nextRotation(browsed, now),
    usage: usageOf(),
  }
}

function issueOf({ entry, summary: { problem }, fault, row }: BrowsedEntry): Issue | undefined {
  const { declared, stored } = entry
  if (problem === null) return undefined
  if (isLive(stored)) {
    const isDrift = declared?.external === false && !isInSync(stored)
    return { tone: fault ? 'bad' : 'warn', label: fault ?? (isDrift ? 'drift' : 'issue'), text: problem }
  }
  const label = stored === undefined ? 'missing' : 'deleted'
  if (declared !== undefined) return { tone: 'warn', label, text: `declared, but ${problem}` }
  return row?.isNeeded && { tone: 'warn', label, text: `${problem}, but used by ${usersText(dagUsage(row), 3)}` }
}

export function authorText(hub: Hub, { writtenBy, reported }: Writer): string {
  // Vault puts the auth method's path before a user's name.
  const mount = `${peopleMount(hub)}-`
  return describeAuthor(
    namePrefix(hub),
    writtenBy?.startsWith(mount) ? writtenBy.slice(mount.length) : writtenBy,
    reported,
  )
}
