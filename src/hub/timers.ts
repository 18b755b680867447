/** The roles of what runs with nobody there. They are no part of a plan. */
import { namePrefix } from './access-policies.ts'
import type { Hub } from './hub.ts'

/** Their short names, which are also those of their folders of credentials. */
export const TIMER = { backup: 'backup', renew: 'renew', monitor: 'monitor', rotate: 'rotate' } as const

/** The name of a timer's AppRole and of its policy. */
export function timerRoleName(hub: Pick<Hub, 'name'>, timer: keyof typeof TIMER): string {
  return `${namePrefix(hub)}${timer}`
}

export function isTimerRole(hub: Pick<Hub, 'name'>, name: string): boolean {
  return Object.values(TIMER).some((timer) => name === timerRoleName(hub, timer))
}
