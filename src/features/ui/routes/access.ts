/** The route behind Access: `plenum access`, summed up for groups of entries. */
import * as z from 'zod'
import { type AccessShown, showAccess } from '../../access/index.ts'
import { type Action, NAME, action, inVisit } from './action.ts'
import { ENTRY_PERMISSIONS, ROLE_OF } from '../../../core/access/permissions.ts'
import { type Grant, namePrefix } from '../../../hub/index.ts'
import type { SecretIdInfo } from '../../../vault/index.ts'
import { ifDenied } from '../../../core/health/denied.ts'
import { listEnvVars } from '../../../hub/env-var-name.ts'
import { listHubSecretIds } from '../../../core/credentials/secret-ids.ts'
import { locateInHub } from '../../../core/apply/index.ts'
import { readGrants } from '../../../core/entries/refusals.ts'
import { titleOf } from '../../../core/entries/entry.ts'
export interface AccessRequest {
  /** An entry's name or path. Default: all entries. */
  readonly entry?: string | undefined
}

export type AccessTable = { readonly own: readonly Grant[] } | Holdings

export interface Holdings {
  readonly columns: readonly string[]
  readonly holders: readonly Holding[]
  /** The names of the entries, for the search. */
  readonly names: readonly string[]
  /** The start of the names of Plenum's own roles. */
  readonly prefix: string
  /** What to search the audit log for. */
  readonly paths: readonly string[]
}

interface Holding {
  readonly name: string
  readonly kind: string
  /** The highest role for each column, or an empty string. */
  readonly roles: readonly string[]
  /** The policies that give the access. */
  readonly policies: readonly string[]
  readonly oldestSecretId: Pick<SecretIdInfo, 'createdAt' | 'expiresAt'> | undefined
}

type Reached = AccessShown['holders'][number]['entries'][number]

export const ACCESS: Action<AccessTable> = action(
  z.strictObject({ entry: NAME.optional() }),
  async (visit, { entry }) => {
    const { open, hub } = visit
    const located = entry === undefined ? undefined : locateInHub(hub, entry)
    const name = located ? `${located.kind}:${hub.entries.find(({ path }) => path === entry)?.id ?? located.id}` : entry
    const shown = visit.hidesProjects ? undefined : await showAccess(open, name, visit).catch(ifDenied)
    if (shown === undefined) return { own: await inVisit(visit, readGrants) }
    const { secretIds } = await inVisit(visit, listHubSecretIds)
    const columnOf = ({ kind, id }: Reached): string => {
      if (name !== undefined) return titleOf({ kind, id })
      return kind === 'secret' ? `Secrets of ${id.split('/')[0]}` : 'Connections and variables'
    }
    const reached = [...new Map(shown.holders.flatMap((one) => one.entries.map((it) => [it.path, it]))).values()]
    const columns = Map.groupBy(reached, columnOf)
    const titles = [...columns.keys()].sort()
    return {
      columns: titles,
      holders: shown.holders.map((holder) => {
        const own = Map.groupBy(holder.entries, columnOf)
        const [oldest] = secretIds.filter((one) => one.name === holder.name).sort((a, b) => a.createdAt - b.createdAt)
        return {
          name: holder.name,
          kind: holder.kind,
          roles: titles.map((title) => roleIn(own.get(title) ?? [], columns.get(title)?.length ?? 0)),
          policies: [...new Set(holder.entries.flatMap(({ policies }) => policies))],
          oldestSecretId: oldest && { createdAt: oldest.createdAt, expiresAt: oldest.expiresAt },
        }
      }),
      names: [...new Set([...reached.map(({ id }) => id), ...listEnvVars(hub.entries).map((one) => one.name)])],
      prefix: namePrefix(hub),
      paths: (name === undefined ? [''] : reached.map(({ path }) => path)).map(
        (one) => `${hub.vault.mount}/data/${one}`,
      ),
    }
  },
  { isList: true },
)

function roleIn(entries: readonly Reached[], total: number): string {
  const best = ENTRY_PERMISSIONS.find((one) => entries.some(({ permission }) => permission === one))
  if (best === undefined) return ''
  return `${ROLE_OF[best]}${entries.filter(({ permission }) => permission === best).length < total ? ' (some)' : ''}`
}
