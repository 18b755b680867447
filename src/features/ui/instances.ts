/**
 * Lets a second `plenum ui` find the instance that already serves the hub. Each instance writes a state file with its
 * port and a key.
 *
 * Invariant: the second `plenum ui` creates a sign-in link only after the instance has signed a random challenge with
 * that key. The port alone proves nothing: a killed process leaves its state file behind, and any program may then take
 * the port. The running instance never issues tokens. The second `plenum ui` logs in to Vault itself.
 */
import { HttpError, sendRequest } from '../../base/system/http.ts'
import { createHmac, randomBytes } from 'node:crypto'
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import * as z from 'zod'
import { parseRecord } from '../../base/json/record.ts'
import { isLoopback } from '../../core/runtime/endpoint.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { isAlive } from '../../base/system/proc.ts'
import type { UiAddressOptions } from '../../core/runtime/ui-address.ts'
import type { Vaults } from './environment-vault.ts'
import { type SignInTarget, vaultsToSignIn } from './sign-in-link.ts'
import { readRecord, recordsOf, writeRecord } from './records.ts'

const INSTANCE = z.object({
  pid: z.int().positive(),
  origin: z.string().refine((text) => text.startsWith('http://') && URL.canParse(text) && isLoopback(text)),
  host: z.string(),
  port: z.int(),
  environment: z.string(),
  /** The `EnvironmentVault.fingerprint` of each environment. */
  vaults: z.record(z.string(), z.string()),
  key: z.string(),
  /**
   * The folder in which a second `plenum ui` writes its temporary sign-in file. That command exits before the browser
   * reads the file, so the running instance cleans up the folder.
   */
  folder: z.string(),
})

export interface Instance extends SignInTarget {
  readonly pid: number
}

export interface Announcement {
  sign(challenge: string): string
  withdraw(): void
}

/** A timeout is needed because a suspended process accepts the connection but never responds. */
const TIMEOUT_MS = 5000

export function announce(
  hub: OpenHub,
  vaults: Vaults,
  place: { readonly origin: string; readonly host: string; readonly port: number },
): Announcement {
  const key = randomBytes(32).toString('hex')
  const folder = mkdtempSync(join(tmpdir(), 'plenum-ui-'))
  const instance: z.infer<typeof INSTANCE> = {
    ...place,
    pid: process.pid,
    environment: hub.environment,
    vaults: Object.fromEntries([...vaults].map(([name, { fingerprint }]) => [name, fingerprint])),
    key,
    folder,
  }
  const remove = (...paths: string[]) => paths.forEach((path) => rmSync(path, { recursive: true, force: true }))
  try {
    const file = writeRecord(hub, `${place.port}.json`, JSON.stringify(instance))
    return { sign: (challenge) => signature(key, challenge), withdraw: () => remove(file, folder) }
  } catch (error) {
    remove(folder)
    throw error
  }
}

/**
 * Finds a running instance that uses the same Vaults as this process. If `wanted` specifies a host and port, the
 * instance must also listen there.
 */
export async function findInstance(
  hub: OpenHub,
  vaults: Vaults,
  wanted: UiAddressOptions,
): Promise<Instance | undefined> {
  const needed = vaultsToSignIn(vaults, hub.environment)
  const names = existsSync(recordsOf(hub)) ? readdirSync(recordsOf(hub)) : []
  for (const name of names.filter((one) => /^\d+\.json$/.test(one)).toSorted()) {
    const { data: found } = INSTANCE.safeParse(parseRecord(readRecord(hub, name)))
    if (found === undefined || !isAlive(found.pid)) {
      rmSync(join(recordsOf(hub), name), { force: true })
      continue
    }
    const { pid, origin, host, port, environment, folder } = found
    const fits =
      (wanted.port ?? port) === port &&
      (wanted.host ?? host) === host &&
      needed.every((vault) => found.vaults[vault.hub.environment] === vault.fingerprint)
    // A temporary-file cleaner may have removed the folder.
    if (fits && (await holdsKey(found))) return { pid, origin, environment, ...(existsSync(folder) && { folder }) }
  }
  return undefined
}

async function holdsKey({ origin, key }: { origin: string; key: string }): Promise<boolean> {
  const challenge = randomBytes(32).toString('hex')
  try {
    const how = { method: 'POST', signal: AbortSignal.timeout(TIMEOUT_MS) }
    const { headers } = await sendRequest(`${origin}/ui/challenge/${challenge}`, how)
    return headers[SIGNATURE_HEADER] === signature(key, challenge)
  } catch (error) {
    // Nothing is listening, the listener is not an HTTP server, or the request timed out.
    if (error instanceof HttpError) return false
    throw error
  }
}

export const SIGNATURE_HEADER = 'x-plenum-signature'

function signature(key: string, challenge: string): string {
  return createHmac('sha256', key).update(challenge).digest('hex')
}
