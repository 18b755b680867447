/** Schema of an environment's `maintenance` key. `rules/maintenance.ts` validates its durations and paths. */
import * as z from 'zod'
import { MONITOR_CHECKS, type MonitorCheck } from '../formats/monitor-checks.ts'

interface BackupSettings {
  readonly to: string
  readonly recipients: readonly string[]
  readonly every: string
  readonly keep: number
  readonly test_every: number
}

export interface DeploymentSettings {
  readonly image: string
  readonly namespace?: string | undefined
  readonly folder?: string | undefined
  readonly ui_url?: string | undefined
  readonly server_image?: string | undefined
  readonly pull_secret?: string | undefined
  readonly storage: string
  readonly storage_class?: string | undefined
}

export interface MaintenanceSettings {
  readonly kubernetes?: DeploymentSettings | undefined
  readonly backup?: BackupSettings | undefined
  readonly rotate_every: string
  readonly retire_after?: string | undefined
  readonly audit_logs?: readonly string[] | undefined
  readonly skip: readonly MonitorCheck[]
  readonly listen: string
  readonly interval: string
}

const text = z.string().min(1)

const backup = z.strictObject({
  to: text.meta({
    description: "Where backups are stored: an absolute path on the service's host, or s3://BUCKET/FOLDER.",
  }),
  recipients: z.array(text).min(1).meta({
    description: "The public keys to encrypt for: age1…, or files of age or PGP keys in the hub's folder.",
  }),
  every: text.default('1d').meta({ description: 'How often to take a backup. Default and maximum: 1d.' }),
  keep: z
    .int()
    .min(0)
    .max(999_999)
    .default(30)
    .meta({ description: 'How many backups to keep; 0 keeps all. Default: 30.' }),
  test_every: z.int().min(0).max(999_999).default(7).meta({
    description: 'Run a restore test on every Nth backup; 0 runs none. Default: 7.',
  }),
})

const optional = (description: string) => text.optional().meta({ description })

const deployment = z.strictObject({
  image: text.meta({ description: "An image that was built from Plenum's Dockerfile." }),
  namespace: optional("A namespace for Plenum alone, never Airflow's. Default: plenum-HUB-ENV."),
  folder: optional("Where the manifests are written, inside the hub's folder. Default: deploy/plenum-ENV."),
  ui_url: optional('The https address at which your ingress serves the web UI. Default: no web UI.'),
  server_image: optional('The official image of your Vault or OpenBao version, for restore tests.'),
  pull_secret: optional('The name of the Secret with which the images are pulled. Default: none.'),
  storage: text.default('10Gi').meta({ description: 'The size of the backup volume. Default: 10Gi.' }),
  storage_class: optional("The storage class of the backup volume. Default: the cluster's."),
})

const maintenance = z.strictObject({
  kubernetes: deployment.optional().meta({
    description: 'Runs the service in Kubernetes, from the folder that `plenum monitor manifests` writes.',
  }),
  backup: backup.optional().meta({ description: 'Backups and restore tests. Default: none.' }),
  rotate_every: text.default('1h').meta({ description: 'How often to look for rotations that are due. Default: 1h.' }),
  retire_after: text.optional().meta({
    description:
      'Retire a rotated value after this time, even if the audit logs cannot show that nothing uses it. Default: wait for the logs.',
  }),
  audit_logs: z.array(text).optional().meta({
    description:
      "The absolute paths of the audit logs on the service's host. Default: the log of a single server there.",
  }),
  skip: z.array(z.enum(MONITOR_CHECKS)).default([]).meta({ description: "The monitor's checks to skip." }),
  listen: text.default('127.0.0.1:9466').meta({
    description: 'The HOST:PORT of /healthz and /metrics. Default: 127.0.0.1:9466.',
  }),
  interval: text.default('30s').meta({
    description: 'How often the service writes its heartbeat and starts the jobs that are due. Default: 30s.',
  }),
})

export const MAINTENANCE: z.ZodType<MaintenanceSettings> = maintenance
export const MAINTENANCE_KEYS: Readonly<Record<'maintenance' | 'backup' | 'deployment', readonly string[]>> = {
  maintenance: Object.keys(maintenance.shape),
  backup: Object.keys(backup.shape),
  deployment: Object.keys(deployment.shape),
}

/** Parses `listen`. Returns undefined unless it has a host and a valid port. */
export function listenAddressOf({ listen }: MaintenanceSettings): { host: string; port: number } | undefined {
  const [, name, ipv6, port] = /^(?:([\w.-]+)|\[([\da-f:]+)\]):([1-9]\d{0,4})$/i.exec(listen) ?? []
  const host = name ?? ipv6
  return host === undefined || Number(port) > 65_535 ? undefined : { host, port: Number(port) }
}
