/**
 * The files that Airflow reads on a host. They are computed where plenum.yaml is, without credentials, and the host
 * fills in its own.
 */
import { chmodSync, chownSync, lstatSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import * as z from 'zod'
import type { ProviderGeneration } from '../../../airflow/index.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { parseRecord } from '../../../base/json/record.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { writeAtomically } from '../../../base/system/atomic-write.ts'
import { flush } from '../../../base/system/flush.ts'
import { MAX_FILE_SIZE, readStoredFile, readStoredRecord } from '../../../base/text/index.ts'
import type { ProbedId } from '../../../core/probe/answer.ts'
import type { Credentials } from '../../../core/runtime/credential-files.ts'
import type { ValueLocation } from '../../../core/switch-over/vault-values.ts'
import type { ListedEnv } from '../../../core/env-files/container-env.ts'

export interface FileTemplate {
  /** Relative to Airflow's folder. */
  readonly name: string
  /** Null if nothing may exist under this name. */
  readonly text: string | null
  /** If set, `text` is a JSON object that gets this role's `role_id` and `secret_id`. */
  readonly role?: string | undefined
}

/** The details of an invitation. They contain no value of an entry, and no digest of one. */
export interface AirflowDetails {
  readonly files: readonly FileTemplate[]
  /** The folder of an API server that has its own user. Only it may have the writing login. */
  readonly serverFiles: readonly FileTemplate[]
  readonly lookups: readonly ProbedId[]
  /** These may be missing without anything being wrong with the host. */
  readonly external: readonly ProbedId[]
  /** Where Airflow reads its environment variables and options, and how it parses entries. */
  readonly values: { readonly locations: readonly ValueLocation[]; readonly generation: ProviderGeneration }
  /** Whether the environment's Airflow already reads Vault on some host. */
  readonly isServed: boolean
  /** Only for a hub with `airflow.compose`. */
  readonly compose?: ComposeDetails | undefined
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

/** What renewal needs to rewrite the files that have credentials. */
export interface Delivery {
  readonly folder: string
  /** Airflow's user, or the one who runs Compose. */
  readonly uid: number
  readonly files: readonly FileTemplate[]
  readonly compose?: { readonly envFolder: string; readonly envs: readonly HostEnv[] } | undefined
  /** Without Compose: when Airflow's settings last changed in Unix ms, a file that has them, and `--python`. */
  readonly launch?: { readonly since: number; readonly file: string; readonly python?: string | undefined } | undefined
  readonly writer?: Pick<Delivery, 'folder' | 'files'> | undefined
  /** Without Compose: an API server that has its own user. */
  readonly server?: Pick<Delivery, 'folder' | 'files' | 'uid'> | undefined
}

const FILES = z.array(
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
const ENVS = z.array(
  z.object({
    project: NAME,
    role: NAME,
    service: NAME,
    file: NAME,
    variables: z.array(VARIABLE),
    list: z.string().optional(),
  }),
)
const ID = z.object({ kind: z.enum(['connection', 'variable', 'option', 'env']), id: z.string() })
const IDS = z.array(ID)
const LOCATION = ID.extend({ path: z.string(), keys: z.array(z.string()).optional(), isFile: z.boolean().optional() })
const DETAILS = z.object({
  files: FILES,
  serverFiles: FILES,
  lookups: IDS,
  external: IDS,
  isServed: z.boolean(),
  values: z.object({ locations: z.array(LOCATION), generation: z.enum(['constructor', 'json']) }),
  compose: z.object({ files: FILES, writerFiles: FILES, envs: ENVS }).optional(),
})
const DELIVERY = z.object({
  version: z.literal([1, 2, 3]),
  folder: z.string().startsWith('/'),
  uid: z.int(),
  files: FILES,
  compose: z.object({ envFolder: z.string().startsWith('/'), envs: ENVS }).optional(),
  launch: z.object({ since: z.number(), file: z.string(), python: z.string().optional() }).optional(),
  writer: z.object({ folder: z.string().startsWith('/'), files: FILES }).optional(),
  server: z.object({ folder: z.string().startsWith('/'), uid: z.int(), files: FILES }).optional(),
})

export const SECRET_MODE = 0o400

/** @throws {CommandError} */
export function parseDetails(details: unknown): AirflowDetails {
  const { data } = DETAILS.safeParse(details)
  if (data !== undefined) return data
  throw new CommandError('invitation-invalid', 'this version of Plenum cannot read the settings in the invitation', {
    hint: 'install the same version on this host and on the machine that invites, and create a new invitation',
  })
}

export const deliveryFile = (loginFile: string): string => join(dirname(loginFile), 'delivery.json')

export function deliveryText({ files, ...rest }: Delivery): string {
  const changing = files.filter(({ text, role }) => text === null || role !== undefined)
  const version = rest.server === undefined ? (rest.compose === undefined ? 1 : 2) : 3
  return `${JSON.stringify({ version, ...rest, files: changing }, undefined, 2)}\n`
}

/** @throws {CommandError}, or a system error */
export function readDelivery(loginFile: string): Delivery {
  const file = deliveryFile(loginFile)
  const { data } = DELIVERY.safeParse(parseRecord(readStoredFile(file).toString()))
  if (data !== undefined) return data
  throw new CommandError('host-login', `${file} is damaged or was written by a newer version of Plenum`, {
    hint: 'upgrade Plenum, or invite this host again',
  })
}

/** Returns undefined for a missing or damaged file, which `join` replaces. */
export function settingsSince(loginFile: string): number | undefined {
  return DELIVERY.safeParse(readStoredRecord(deliveryFile(loginFile), MAX_FILE_SIZE)).data?.launch?.since
}

export function withCredentials(template: string, { roleId, secretId }: Credentials): Sensitive<string> {
  return secretId.map(
    (clear) => `${JSON.stringify({ ...parseRecord(template), role_id: roleId, secret_id: clear }, undefined, 2)}\n`,
  )
}

/** A role without credentials keeps its file. */
export function deliver(
  { folder, uid, files, compose, writer, server }: Delivery,
  heldBy: (role: string) => Credentials | undefined,
): void {
  const [owner, mode] = compose === undefined ? [uid, SECRET_MODE] : [0, 0o644]
  for (const { name, text, role = '' } of files) {
    const path = join(folder, name)
    if (text === null) rmSync(path, { recursive: true, force: true })
    const credentials = text === null ? undefined : heldBy(role)
    if (text !== null && credentials !== undefined) writeFor(owner, path, withCredentials(text, credentials), mode)
  }
  if (writer !== undefined) deliver({ ...writer, uid, compose }, heldBy)
  if (server !== undefined) deliver(server, heldBy)
}

/** Returns whether the file changed. */
export function writeFor(uid: number, path: string, text: Sensitive<string>, mode: number = SECRET_MODE): boolean {
  const wanted = Buffer.from(text.reveal())
  const found = lstatSync(path, { throwIfNoEntry: false })
  const isIntact = found?.uid === uid && (found.mode & 0o777) === mode && found.size === wanted.length
  if (isIntact && readFileSync(path).equals(wanted)) return false
  writeAtomically(path, (temporary) => {
    writeFileSync(temporary, wanted, { mode: 0o600, flag: 'wx', flush: true })
    chmodSync(temporary, mode)
    chownSync(temporary, uid, -1)
    renameSync(temporary, path)
  })
  flush(dirname(path), 'folder')
  return true
}

/** Stands for a secret ID while the templates are computed. */
export const PLACEHOLDER: Credentials = { roleId: 'ROLE_ID', secretId: sensitive('SECRET_ID') }
