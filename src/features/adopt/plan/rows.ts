/**
 * Decides what an adoption does with the rows of the entries that are in Vault. With a Vault on this machine, it deletes
 * them by itself. Anywhere else, that takes `--remove-rows` or `--remove-old`.
 */
import { isAtLeast, parseVersion } from '../../../airflow/versions.ts'
import { usesLocalVault } from '../../../core/runtime/with-vault.ts'
import { canListProcesses } from '../../../core/workloads/local-processes.ts'
import { isSameData, storeOf } from '../../../sources/clean-up/index.ts'
import { rowUsesOf } from '../../doctor/index.ts'
import { keptRowTexts, type OldRow, oldRows } from '../model/old-rows.ts'
import { whyRowIsUsed } from '../model/row-users.ts'
import { isComposeServer } from '../survey/database.ts'
import type { Planned, PlanOptions } from './plan.ts'

export interface RowsPlan {
  /** The rows to delete, once Airflow is seen to get their entries from Vault. */
  readonly deleted: readonly OldRow[]
  /** The rows that need a further command. */
  readonly remaining: readonly OldRow[]
  /** Says which rows must stay, and why. */
  readonly kept: readonly string[]
  readonly isOrdered: boolean
  /** Whether adopt can ask this Airflow, and restore its rows. */
  readonly isReachable: boolean
}

export function planRows(planned: Planned, options: PlanOptions): RowsPlan {
  const { survey, project, hub, after, opened } = planned
  const { database, release, installed, skip } = survey
  const isOrdered = (release === undefined ? options.removeRows : options.removeOld) === true
  const isReachable = release !== undefined || installed !== undefined || isComposeServer(database, project)
  const isConnected = database.state === 'read' && after.every(({ readsHub }) => readsHub)
  const rows = isConnected ? oldRows(database.reading.found, hub.hub.entries, options.except) : []
  // An Airflow that runs unseen would lose its rows before it has the new settings.
  const isSeen = !skip.includes('proof') && (project.hasContainers || canListProcesses())
  const isDefault = !isOrdered && release === undefined && usesLocalVault(hub) && isSeen
  const uses = rowUsesOf(survey.facts)
  const pages =
    isOrdered || release !== undefined || pagesListVault(planned) ? undefined : 'its Connections page lists only rows'
  const why = (row: OldRow): string | undefined =>
    whyRowIsUsed(uses, row) ?? (row.kind === 'connection' ? pages : undefined)
  const inVault = new Map([...survey.stores.vault, ...storeOf(opened.selection.entries)])
  const isDeleted = ({ kind, id, data }: OldRow): boolean => {
    const stored = inVault.get(`${kind}:${id}`)
    return isReachable && (isOrdered || (isDefault && stored !== undefined && isSameData(stored, data)))
  }
  const unused = rows.filter((row) => why(row) === undefined)
  const [deleted, remaining] = [unused.filter(isDeleted), unused.filter((row) => !isDeleted(row))]
  return { deleted, remaining, kept: keptRowTexts(rows, why), isOrdered, isReachable }
}

function pagesListVault({ hub: { hub }, survey }: Planned): boolean {
  const isMultiTeam = survey.facts.settings.some(
    ({ name, value }) => name === 'AIRFLOW__CORE__MULTI_TEAM' && /^(?:t|true|1)$/i.test(value),
  )
  return !isMultiTeam && isAtLeast(parseVersion(hub.airflow.version, 'airflow'), [3, 3, 0])
}
