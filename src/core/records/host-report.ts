/** What a host's Airflow answered when the host's timer last repeated the lookups. It contains IDs, but no values. */
import * as z from 'zod'
import { hostReportPath } from '../../hub/access/host-roles.ts'
import type { VaultRecord } from './vault-record.ts'

export interface ReportedFinding {
  readonly state: 'problem' | 'note' | 'not-checked'
  readonly message: string
  readonly hint: string
  /** The lookups that it is about, as `kind:id`. Default: all of Airflow. */
  readonly subjects?: readonly string[] | undefined
}

/** Times are in Unix ms, by Vault's clock. */
export interface HostReport {
  readonly at: number
  readonly everyMs: number
  /** When Airflow last answered, if it ever has. */
  readonly answeredAt?: number | undefined
  /** The name of Airflow's role on the host. */
  readonly role: string
  /** The options and environment variables that were looked up, as `kind:id`. */
  readonly listed: readonly string[]
  /** The lists from which Airflow learns its environment variables. Undefined if an earlier release invited the host. */
  readonly lists?: readonly string[] | undefined
  /** The time of the newest order that the host has taken or refused. */
  readonly orderedAt?: number | undefined
  /** The connection or variable after which the next run continues. */
  readonly cursor: string
  readonly findings: readonly ReportedFinding[]
  /** For each env file that was compared: the variables that a running container has with an old value. */
  readonly oldInContainers?: Readonly<Record<string, readonly string[]>> | undefined
}

const TIME = z.number().min(0).max(8e15)
const REPORT = z.object({
  at: TIME,
  everyMs: z.number().positive(),
  answeredAt: TIME.optional(),
  role: z.string(),
  listed: z.array(z.string()),
  lists: z.array(z.string()).optional(),
  orderedAt: TIME.optional(),
  cursor: z.string(),
  oldInContainers: z.record(z.string(), z.array(z.string())).optional(),
  findings: z.array(
    z.object({
      state: z.enum(['problem', 'note', 'not-checked']),
      message: z.string(),
      hint: z.string(),
      subjects: z.array(z.string()).optional(),
    }),
  ),
})

/** A damaged record has no content, and the next run replaces it. */
export function hostReport(host: string): VaultRecord<HostReport | undefined> {
  return { pathOf: (hub) => hostReportPath(hub, host), schema: REPORT, empty: undefined, ifDamaged: () => undefined }
}
