/** The record that `plenum server install` leaves on a host, for the other commands that run there. */
import * as z from 'zod'
import { CommandError } from '../../base/findings/failure.ts'
import { readStoredRecord } from '../../base/text/index.ts'
import { builtInServerError } from './built-in-server.ts'

export const INSTALLED_SERVER_FILE = '/etc/plenum/installed.json'

/** If this file exists, the server is unsealed at every start. It has one key share per line, and only root can read it. */
export const UNSEAL_SHARES_FILE = '/etc/plenum/unseal.shares'

/** The members of this group can read the server's audit log, and nothing else of the server. */
export const AUDIT_GROUP = 'plenum-audit'

export interface InstalledServer {
  readonly version: 1
  readonly server: 'openbao' | 'vault'
  /** This node's address for clients. */
  readonly address: string
  /** The folder with `cluster.json`, the CA and any seal key. Only root can read it. */
  readonly clusterFolder: string
  readonly auditFolder: string
}

const SCHEMA: z.ZodType<InstalledServer> = z.object({
  version: z.literal(1),
  server: z.enum(['openbao', 'vault']),
  address: z.string(),
  clusterFolder: z.string(),
  auditFolder: z.string(),
})

/** @throws {CommandError} */
export function readInstalledServer(file: string = INSTALLED_SERVER_FILE): InstalledServer | undefined {
  const stored = readStoredRecord(file)
  if (stored === undefined) return undefined
  if (stored['server'] === 'plenum') throw builtInServerError()
  const { data } = SCHEMA.safeParse(stored)
  if (data !== undefined) return data
  throw new CommandError('record-damaged', `${file} is damaged or was written by a newer version of Plenum`)
}
