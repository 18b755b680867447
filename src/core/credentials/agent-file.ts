/** `agent.json` in a role's credential folder: all that an agent needs to know of plenum.yaml. It holds no secret. */
import { z } from 'zod'
import type { FolderVault } from '../../vault/service-folder.ts'
import { parseRecord } from '../../base/json/record.ts'

export const AGENT_FILE = 'agent.json'

export interface AgentFile extends FolderVault {
  readonly format: 1
  /** Its name in Vault. */
  readonly role: string
  readonly mount: string
  readonly port?: number | undefined
  readonly outageMs: number
  readonly refreshMs: number
  /** The name of a PEM file in the folder, with a client certificate and its key. */
  readonly certificate?: string | undefined
  /** Default: AppRole, with the files of the folder. */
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
  outageMs: z.number().positive(),
  refreshMs: z.number().positive(),
  certificate: z.string().optional(),
  platform: z.object({ mount: z.string(), tokenFile: z.string() }).optional(),
})

/** Undefined if the text is damaged or has another format. */
export function parseAgentFile(text: string): AgentFile | undefined {
  return FILE.safeParse(parseRecord(text)).data
}
