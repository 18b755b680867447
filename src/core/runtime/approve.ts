/** How an operation asks for approval of a plan. */
import type { Plan } from '../plan/index.ts'
import type { Endpoint } from './endpoint.ts'

/** Asks whether a plan may be carried out on this Vault. Only called if the plan changes something. */
export type Approve = (plan: Plan, where: Pick<Endpoint, 'kind' | 'address'>) => Promise<boolean>
