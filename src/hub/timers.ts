/** The roles for unattended jobs. These roles are not part of a plan. */
import { namePrefix } from './access-policies.ts'
import type { Hub } from './hub.ts'

/** The short names of the roles for unattended jobs, also used as the names of their credential folders. */
export const TIMER = { backup: 'backup', renew: 'renew', monitor: 'monitor', rotate: 'rotate' } as const

/** Returns the name shared by a timer's AppRole and its policy. */
export function timerRoleName(hub: Pick<Hub, 'name'>, timer: keyof typeof TIMER): string {
  return `${namePrefix(hub)}${timer}`
}

export function isTimerRole(hub: Pick<Hub, 'name'>, name: string): boolean {
  return Object.values(TIMER).some((timer) => name === timerRoleName(hub, timer))
}
