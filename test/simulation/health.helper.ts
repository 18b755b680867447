/** Says which health commands must fail for which fault. Each command is judged by itself. */
import type { Declaration, Entry } from './hub.helper.ts'

export const VIEWS = ['verify', 'status', 'why', 'monitor'] as const
export type View = (typeof VIEWS)[number]

/**
 * `broken`: the command failed for a fault that it must see. `green` and `alerting`: it passed or failed on a working
 * hub.
 */
export type Outcome = 'broken' | 'green' | 'alerting'

export interface Fault {
  readonly kind: 'lookup' | 'copy' | 'original' | 'history' | 'login' | 'revocation'
  readonly text: string
  readonly entry?: Entry
  /** The role whose lookup fails. */
  readonly role?: string | undefined
}

const SEEN_BY: Readonly<Record<Fault['kind'], readonly View[]>> = {
  lookup: VIEWS,
  copy: VIEWS,
  // The original is missing, but the lookup that `why` traces still finds a copy.
  original: ['verify', 'status', 'monitor'],
  history: VIEWS,
  // `verify` and `why` test no connection, and say so.
  login: ['status', 'monitor'],
  // Revoked access that works again is no fault of one entry's lookup.
  revocation: ['verify', 'status', 'monitor'],
}

export function mustSee(view: View, { kind, entry, role }: Fault, { teams }: Declaration): boolean {
  // `why` traces only Airflow's lookups, and uses a team's role only with `teams: apart`.
  if (view === 'why' && entry?.section === 'secrets') return false
  if (view === 'why' && teams === 'moving' && teamOf(role) !== undefined) return false
  return SEEN_BY[kind].includes(view)
}

/** The monitor skips the checks that are unrelated to lookups, because their alerts would mask a missed fault. */
export function lineOf(view: View, { id }: Entry, role: string | undefined): string {
  const team = teamOf(role)
  const why = team === undefined ? ` ${id}` : ` ${id} --project ${team}`
  const words = { verify: '', status: '', why, monitor: ' --once --skip audit backup review members' }
  return `${view} -e prod${words[view]}`
}

function teamOf(role = ''): string | undefined {
  return /^team-(.+)/.exec(role)?.[1]
}
