/**
 * What the operator has ordered for a joined host: its roles, and Airflow's files. The host's timer follows it.
 *
 * Invariant: only the operator may write these records, because they put code on Airflow's PYTHONPATH.
 */
import { createHash } from 'node:crypto'
import * as z from 'zod'
import { hostRecordPath } from '../../hub/access/host-roles.ts'
import type { ListedEnv } from '../env-files/container-env.ts'
import type { VaultRecord } from '../records/vault-record.ts'
import { HOST_LOOKUPS, HOST_ROLES, HOST_VAULT, type HostLookups, type HostRole, type HostVault } from './login-file.ts'

export interface FileTemplate {
  /** Relative to Airflow's folder. */
  readonly name: string
  /** Null if nothing may exist under this name. */
  readonly text: string | null
  /** If set, `text` is a JSON object that gets this role's `role_id` and `secret_id`. */
  readonly role?: string | undefined
}

export interface HostEnv extends ListedEnv {
  /** The short name of the project's role. */
  readonly role: string
  /** The path of the project's list in Vault, which replaces `variables`. */
  readonly list?: string | undefined
}

export interface ComposeDetails {
  /** The folder that Airflow's containers mount. */
  readonly files: readonly FileTemplate[]
  /** The folder that only the API server mounts. Empty unless the host gets the writing role. */
  readonly writerFiles: readonly FileTemplate[]
  /** Includes those of the projects that are not invited. */
  readonly envs: readonly HostEnv[]
}

/** They are computed without credentials, and the host fills in its own. */
export interface HostFiles {
  readonly files: readonly FileTemplate[]
  /** The folder of an API server that has its own user. Only it may have the writing login. */
  readonly serverFiles: readonly FileTemplate[]
  /** Only for a hub with `airflow.compose`. */
  readonly compose?: ComposeDetails | undefined
}

/** What the operator has named the host for. */
export interface Assignment {
  /** The short name of Airflow's role. Undefined for that of the API server, which brings the writing role. */
  readonly role?: string | undefined
  /** The projects whose compose services run on the host, by their names in Vault. */
  readonly projects: readonly string[]
}

export interface HostOrder {
  /** When it was written, in Unix ms by Vault's clock. A host ignores an older one, as a restore brings back. */
  readonly at: number
  /** The release of Plenum whose package the files have. */
  readonly release: string
  readonly assignment: Assignment
  /** As in the invitation. */
  readonly vault: HostVault
  /** Airflow's role comes first. */
  readonly roles: readonly HostRole[]
  readonly lookups: HostLookups
  /** The digest of its `HostFiles`. */
  readonly digest: string
}

export const FILES: z.ZodType<FileTemplate[]> = z.array(
  z.object({
    name: z.string().regex(/^\w[\w.-]*(?:\/\w[\w.-]*)*$/),
    text: z.string().nullable(),
    role: z.string().optional(),
  }),
)
const NAME = z.string().regex(/^\w[\w.@-]*$/)
const VARIABLE = z.object({
  name: NAME,
  path: z.string(),
  keys: z.array(z.string()),
  isFile: z.boolean(),
  isSecret: z.boolean(),
})
export const ENVS: z.ZodType<HostEnv[]> = z.array(
  z.object({
    project: NAME,
    role: NAME,
    service: NAME,
    file: NAME,
    variables: z.array(VARIABLE),
    list: z.string().optional(),
  }),
)

export const HOST_FILES: z.ZodType<HostFiles> = z.object({
  files: FILES,
  serverFiles: FILES,
  compose: z.object({ files: FILES, writerFiles: FILES, envs: ENVS }).optional(),
})

const ORDER = z.object({
  at: z.number(),
  release: z.string(),
  assignment: z.object({ role: z.string().optional(), projects: z.array(z.string()) }),
  vault: HOST_VAULT,
  roles: HOST_ROLES,
  lookups: HOST_LOOKUPS,
  digest: z.string(),
})

export const orderPath = (hub: { readonly name: string }, host: string, part: 'order' | 'files'): string =>
  `${hostRecordPath(hub, { purpose: 'airflow', host })}/${part}`

export function hostOrder(host: string): VaultRecord<HostOrder | undefined> {
  return { pathOf: (hub) => orderPath(hub, host, 'order'), schema: ORDER, empty: undefined, isLarge: true }
}

/** Apart from the order, which every plan and the host's watch read. */
export function orderedFiles(host: string): VaultRecord<HostFiles | undefined> {
  return { pathOf: (hub) => orderPath(hub, host, 'files'), schema: HOST_FILES, empty: undefined, isLarge: true }
}

/** The schema puts the keys in one order. */
export function digestOfFiles(files: HostFiles): string {
  return createHash('sha256')
    .update(JSON.stringify(HOST_FILES.parse(files)))
    .digest('hex')
}
