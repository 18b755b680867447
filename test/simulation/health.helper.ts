/** Says which health commands must report which fault. Each command is judged by itself. */
import type { Declaration, Entry } from './hub.helper.ts'

export const VIEWS = ['verify', 'status', 'why', 'monitor'] as const
export type View = (typeof VIEWS)[number]

/**
 * `broken`: the command reported the hub's faults. `blind`: it reported instead that it could not check the broken hub.
 * `green` and `alerting`: it passed or failed on a working hub.
 */
export type Outcome = 'broken' | 'blind' | 'green' | 'alerting'

/** The commands that must report each kind of fault. */
const SEEN_BY = {
  // A role cannot log in to Vault.
  credential: VIEWS,
  denied: VIEWS,
  missing: VIEWS,
  'missing copy': VIEWS,
  'outdated copy': VIEWS,
  // The lookup that `why` traces still finds a copy.
  'missing original': ['verify', 'status', 'monitor'],
  history: VIEWS,
  // The provider rejects a value. `verify` and `why` test no connection, and say so.
  login: ['status', 'monitor'],
  // Revoked access that works again during a restore is no fault of one entry's lookup.
  restore: ['verify', 'status', 'monitor'],
  'monitor login': ['monitor'],
  'monitor policy': ['monitor'],
} satisfies Record<string, readonly View[]>

export interface Fault {
  readonly kind: keyof typeof SEEN_BY
  readonly text: string
  readonly entry?: Entry
  /** The role whose lookup fails. */
  readonly role?: string | undefined
}

/** Returns the faults that a command must report. */
export function dueIn(view: View, faults: readonly Fault[], { teams }: Declaration): Fault[] {
  const canLogIn = (role: string): boolean => !faults.some((one) => one.kind === 'credential' && one.role === role)
  const due = faults.filter(({ kind, entry, role }) => {
    // `why` traces only Airflow's lookups, and uses a team's role only with `teams: apart`.
    if (view === 'why' && entry?.section === 'secrets') return false
    if (view === 'why' && teams === 'moving' && teamOf(role) !== undefined) return false
    // The monitor's own role reads no values, so it needs the original's reader to compare a copy.
    if (view === 'monitor' && kind === 'outdated copy' && !canLogIn(readerOfOriginal(entry, teams))) return false
    return SEEN_BY[kind].some((one) => one === view)
  })
  // `why` traces one lookup.
  return view === 'why' ? due.slice(0, 1) : due
}

export function readerOfOriginal(entry: Entry | undefined, teams: Declaration['teams']): string {
  return teams === 'apart' ? `team-${entry?.project}` : 'airflow'
}

/** The monitor skips the checks that no step keeps passing. Its backup check also finds an unfinished restore. */
export function lineOf(view: View, { id }: Entry, role: string | undefined, isRestoring: boolean): string {
  const team = teamOf(role)
  const why = team === undefined ? ` ${id}` : ` ${id} --project ${team}`
  const monitor = ` --once --skip audit review members${isRestoring ? '' : ' backup'}`
  return `${view} -e prod --json${{ verify: '', status: '', why, monitor }[view]}`
}

function teamOf(role = ''): string | undefined {
  return /^team-(.+)/.exec(role)?.[1]
}
