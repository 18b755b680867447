/** Keeps the credentials of an installed maintenance service fresh. Every instance does this, also a standby. */
import { existsSync } from 'node:fs'
import { readIfExists } from '../../core/cluster/folder.ts'
import { keyDigest } from '../../core/cluster/key-folder.ts'
import { readHostLogin } from '../../core/hosts/login-file.ts'
import { renewalPeriodMs, renewHost } from '../../core/hosts/renew.ts'
import { NO_SHARE } from '../../core/records/host-expiry.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { serviceFiles } from './job-inputs.ts'

export interface OwnRenewal {
  readonly host: string
  readonly everyMs: number
  /** @throws {CommandError | VaultError} */
  readonly run: (signal: AbortSignal, lowDisks?: readonly string[]) => Promise<void>
}

/** A job reads its credentials at each login, so it needs a replaced secret ID only for a moment. */
const IN_FLIGHT_MS = 30_000

/** Returns undefined unless `plenum monitor join` installed this copy of the hub. */
export function ownRenewalOf({ hub, run, environment }: OpenHub): OwnRenewal | undefined {
  const { login: loginFile, shares } = serviceFiles(hub.folder)
  if (!existsSync(loginFile)) return undefined
  const folderOf = (role: string): string => run.credentials(environment, role).folder
  const mayRetire = (replacedAt: number): boolean => Date.now() - replacedAt > IN_FLIGHT_MS
  const { host, lifetimeMs } = readHostLogin(loginFile)
  return {
    host,
    everyMs: renewalPeriodMs(lifetimeMs),
    async run(signal, lowDisks) {
      const first = readIfExists(shares)?.split('\n')[0]
      const share = first ? keyDigest(first) : NO_SHARE
      const [denied] = (await renewHost({ loginFile, folderOf, mayRetire, lowDisks, share }, signal)).denied
      if (denied !== undefined) throw denied.error
    },
  }
}
