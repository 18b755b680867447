/**
 * The format of `agent.json` in a role's credential folder. The file configures `plenum agent` with settings copied
 * from plenum.yaml. It contains no secrets.
 */
import * as z from 'zod'
import type { FolderVault } from '../../vault/service-folder.ts'
import { parseRecord } from '../../base/json/record.ts'

export const AGENT_FILE = 'agent.json'

export interface AgentFile extends FolderVault {
  readonly format: 1
  /** The role's name in Vault. */
  readonly role: string
  readonly mount: string
  readonly port?: number | undefined
  /** If true, the agent opens its port only if the folder has `agent_token`. */
  readonly requiresToken?: true | undefined
  readonly outageMs: number
  readonly refreshMs: number
  /** The name of a PEM file in the folder, with a client certificate and its key. */
  readonly certificate?: string | undefined
  /**
   * The settings for logging in with a Kubernetes or JWT token. Default: log in with the AppRole credentials in the
   * folder.
   */
  readonly platform?: { readonly mount: string; readonly tokenFile: string } | undefined
}

const FILE = z.object({
  format: z.literal(1),
  role: z.string(),
  addresses: z.array(z.string()).min(1),
  namespace: z.string().optional(),
  authority: z.string().optional(),
  mount: z.string(),
  port: z.int().min(1).max(65_535).optional(),
  requiresToken: z.literal(true).optional(),
  outageMs: z.number().positive(),
  refreshMs: z.number().positive(),
  certificate: z.string().optional(),
  platform: z.object({ mount: z.string(), tokenFile: z.string() }).optional(),
})

/** Parses `agent.json`. Returns undefined if it is invalid or has a different format version. */
export function parseAgentFile(text: string): AgentFile | undefined {
  return FILE.safeParse(parseRecord(text)).data
}
