/**
 * Lets a second `plenum ui` find the one that already serves the hub.
 *
 * Invariant: a record outlives a killed process, and any program may take its port. So the server must sign a random
 * challenge with the key in the record before it gets a link. It never hands out a login: the caller makes its own.
 */
import { createHmac, randomBytes } from 'node:crypto'
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { z } from 'zod'
import { parseRecord } from '../../base/json/record.ts'
import { isLoopback } from '../../core/runtime/endpoint.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { isAlive } from '../../core/runtime/server-file.ts'
import type { PlaceOptions } from '../../core/runtime/ui-address.ts'
import type { Vaults } from './environment-vault.ts'
import { type HandOverTarget, vaultsToSignIn } from './hand-over.ts'
import { readRecord, recordsOf, writeRecord } from './records.ts'

const INSTANCE = z.object({
  pid: z.int().positive(),
  origin: z.string().refine((text) => text.startsWith('http://') && URL.canParse(text) && isLoopback(text)),
  host: z.string(),
  port: z.int(),
  environment: z.string(),
  /** `EnvironmentVault.fingerprint`, by environment. */
  vaults: z.record(z.string(), z.string()),
  key: z.string(),
  /** For the sign-in files of later commands, which exit before they could remove them. */
  folder: z.string(),
})

export interface Instance extends HandOverTarget {
  readonly pid: number
}

export interface Announcement {
  sign(challenge: string): string
  withdraw(): void
}

/** A process that is suspended accepts the connection and never responds. */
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

/** One that listens at the `wanted` place, if any is given, and reaches the Vaults that this process would sign in to. */
export async function findInstance(hub: OpenHub, vaults: Vaults, wanted: PlaceOptions): Promise<Instance | undefined> {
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
    // A cleaner of old temporary files may have removed the folder.
    if (fits && (await holdsKey(found))) return { pid, origin, environment, ...(existsSync(folder) && { folder }) }
  }
  return undefined
}

async function holdsKey({ origin, key }: { origin: string; key: string }): Promise<boolean> {
  const challenge = randomBytes(32).toString('hex')
  try {
    const how = { method: 'POST', redirect: 'error', signal: AbortSignal.timeout(TIMEOUT_MS) } as const
    const response = await fetch(`${origin}/ui/challenge/${challenge}`, how)
    await response.body?.cancel()
    return response.headers.get(SIGNATURE_HEADER) === signature(key, challenge)
  } catch (error) {
    // Nothing listens, it is no HTTP server, or it is silent.
    if (error instanceof TypeError || error instanceof DOMException) return false
    throw error
  }
}

export const SIGNATURE_HEADER = 'x-plenum-signature'

function signature(key: string, challenge: string): string {
  return createHmac('sha256', key).update(challenge).digest('hex')
}
