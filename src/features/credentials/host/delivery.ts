/** The files that Airflow reads on this host, and the record from which the timer writes them again. */
import {
  chmodSync,
  chownSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import * as z from 'zod'
import type { ProviderGeneration } from '../../../airflow/index.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { parseRecord } from '../../../base/json/record.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { writeAtomically } from '../../../base/system/atomic-write.ts'
import { flush } from '../../../base/system/flush.ts'
import { MAX_RECORD_SIZE, readStoredFile, readStoredRecord } from '../../../base/text/index.ts'
import type { ProbedId } from '../../../core/probe/answer.ts'
import type { Credentials } from '../../../core/runtime/credential-files.ts'
import type { ValueLocation } from '../../../core/switch-over/vault-values.ts'
import { ENVS, FILES, type FileTemplate, HOST_FILES, type HostEnv, type HostFiles } from '../../../core/hosts/order.ts'

/** The details of an invitation. They contain no value of an entry, and no digest of one. */
export interface AirflowDetails extends HostFiles {
  /** The time of the order that has these files. */
  readonly orderedAt: number
  readonly lookups: readonly ProbedId[]
  /** These may be missing without anything being wrong with the host. */
  readonly external: readonly ProbedId[]
  /** Where Airflow reads its environment variables and options, and how it parses entries. */
  readonly values: { readonly locations: readonly ValueLocation[]; readonly generation: ProviderGeneration }
  /** Whether the environment's Airflow already reads Vault on some host. */
  readonly isServed: boolean
}

/** A systemd service of Airflow, or Airflow's user if there is none. */
export interface Starter {
  /** Its own PYTHONPATH. */
  readonly pythonPath?: string | undefined
  /** Whether it runs as the API server's own user. */
  readonly isServer: boolean
}

/** Times are in Unix ms. */
export interface Followed {
  /** The time of the order that the files are from, by Vault's clock. */
  readonly at: number
  /** When the timer last changed a file that Airflow reads at its start, by this machine's clock. */
  readonly changedAt?: number | undefined
  /** Under Compose: when `join` pointed the clone at this host's files. */
  readonly joinedAt?: number | undefined
  /** A later order that the host did not take, and why. */
  readonly refused?: { readonly at: number; readonly why: string } | undefined
  readonly starters: readonly Starter[]
}

export interface Delivery {
  /** Undefined on a CI runner, and on a host that an earlier release invited. */
  readonly followed?: Followed | undefined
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

const ID = z.object({ kind: z.enum(['connection', 'variable', 'option', 'env']), id: z.string() })
const IDS = z.array(ID)
const LOCATION = ID.extend({ path: z.string(), keys: z.array(z.string()).optional(), isFile: z.boolean().optional() })
const DETAILS = z.intersection(
  HOST_FILES,
  z.object({
    orderedAt: z.number(),
    lookups: IDS,
    external: IDS,
    isServed: z.boolean(),
    values: z.object({ locations: z.array(LOCATION), generation: z.enum(['constructor', 'json']) }),
  }),
)
const FOLLOWED = z.object({
  at: z.number(),
  changedAt: z.number().optional(),
  joinedAt: z.number().optional(),
  refused: z.object({ at: z.number(), why: z.string() }).optional(),
  starters: z.array(z.object({ pythonPath: z.string().optional(), isServer: z.boolean() })),
})
const DELIVERY = z.object({
  version: z.literal([1, 2, 3, 4]),
  followed: FOLLOWED.optional(),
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

export function deliveryText(delivery: Delivery): string {
  return `${JSON.stringify({ ...delivery, version: 4 }, undefined, 2)}\n`
}

/** @throws {CommandError}, or a system error */
export function readDelivery(loginFile: string): Delivery {
  const file = deliveryFile(loginFile)
  const { data } = DELIVERY.safeParse(parseRecord(readStoredFile(file, MAX_RECORD_SIZE).toString()))
  if (data !== undefined) return data
  throw new CommandError('host-login', `${file} is damaged or was written by a newer version of Plenum`, {
    hint: 'upgrade Plenum, or invite this host again',
  })
}

/** Returns undefined for a missing or damaged file, which `join` replaces. */
export function settingsSince(loginFile: string): number | undefined {
  return DELIVERY.safeParse(readStoredRecord(deliveryFile(loginFile), MAX_RECORD_SIZE)).data?.launch?.since
}

export function withCredentials(template: string, { roleId, secretId }: Credentials): Sensitive<string> {
  return secretId.map(
    (clear) => `${JSON.stringify({ ...parseRecord(template), role_id: roleId, secret_id: clear }, undefined, 2)}\n`,
  )
}

export interface PlacedFile extends Omit<FileTemplate, 'name'> {
  readonly path: string
  readonly uid: number
  readonly mode: number
}

/** Root's, on a host. */
const OWN_UID = process.getuid?.() ?? 0

/** Containers may run as any user, so under Compose only the parent folder keeps others out. Pure. */
export function placedFiles({ folder, uid, files, compose, writer, server }: Delivery): PlacedFile[] {
  const own = files.map(({ name, text, role }) => {
    const isPrivate = role !== undefined && compose === undefined
    return {
      path: join(folder, name),
      text,
      role,
      uid: isPrivate ? uid : OWN_UID,
      mode: isPrivate ? SECRET_MODE : 0o644,
    }
  })
  return [...own, ...(writer ? placedFiles({ ...writer, uid, compose }) : []), ...(server ? placedFiles(server) : [])]
}

/** A role without credentials keeps its file. Deletes the files that only `earlier` has. */
export function deliver(
  delivery: Delivery,
  heldBy: (role: string) => Credentials | undefined,
  earlier?: Delivery,
): void {
  const files = placedFiles(delivery)
  for (const { path, text, role, uid, mode } of files) {
    const credentials = role === undefined ? undefined : heldBy(role)
    if (text === null) rmSync(path, { recursive: true, force: true })
    else if (role === undefined || credentials !== undefined) {
      makeOpenFolder(dirname(path))
      writeFor(uid, path, credentials ? withCredentials(text, credentials) : sensitive(text), mode)
    }
  }
  const kept = new Set(files.map(({ path }) => path))
  for (const { path, text } of earlier ? placedFiles(earlier) : [])
    if (text !== null && !kept.has(path)) rmSync(path, { force: true })
}

/** The timer's umask would close the folder to Airflow. */
function makeOpenFolder(path: string): void {
  if (existsSync(path)) return
  makeOpenFolder(dirname(path))
  mkdirSync(path)
  chmodSync(path, 0o755)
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
