/**
 * Saves the agent's cache to a file. The encryption key is derived from the machine ID and from a file in the user's
 * configuration folder.
 *
 * Disk errors never stop the agent. If the cache file cannot be updated, the agent deletes it, because an outdated file
 * could contain revoked values.
 */
import { createHash, randomBytes } from 'node:crypto'
import { accessSync, constants, existsSync, readFileSync, rmSync } from 'node:fs'
import { uptime } from 'node:os'
import { dirname, join } from 'node:path'
import { sensitive } from '../../base/sensitive/index.ts'
import { configFolder } from '../../core/runtime/config-folder.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { writeDurably } from '../../base/system/private-files.ts'
import type { AgentFile } from '../../core/credentials/agent-file.ts'
import type { CachedResponse } from './model/cache.ts'
import { type Moment, openStore, sealStore, storeKey } from './model/store.ts'

export function sinceBootMs(): number {
  return uptime() * 1000
}

export function keyFolder(env: NodeJS.ProcessEnv): string {
  return join(configFolder({ env }).path, 'agent')
}

export class StoreFile {
  readonly #path: string
  readonly #keyFile: string
  readonly #bound: readonly string[]
  readonly #observer: Observer
  #isFailing = false

  /**
   * Each listen address has its own cache file and key. No lock is needed, because only one process can listen on an
   * address.
   */
  constructor(
    folder: string,
    address: string,
    { role, addresses, namespace = '' }: AgentFile,
    observer: Observer,
    env: NodeJS.ProcessEnv,
  ) {
    const name = createHash('sha256').update(`${role} ${address}`).digest('hex').slice(0, 16)
    this.#path = join(folder, `agent-${name}.store`)
    this.#keyFile = join(keyFolder(env), `${name}.key`)
    this.#bound = [textOrNone('/etc/machine-id'), role, namespace, ...addresses]
    this.#observer = observer
  }

  load(): CachedResponse[] {
    if (!existsSync(this.#path)) return []
    let opened: CachedResponse[] | string
    try {
      // Ignore a cache file in a read-only folder. The file may contain revoked values, because the previous run could
      // not update it.
      accessSync(dirname(this.#path), constants.W_OK)
      opened = openStore(readFileSync(this.#path), this.#key(), moment())
    } catch (error) {
      opened = `cannot be used: ${(error as Error).message}`
    }
    if (typeof opened !== 'string') return opened
    warn(this.#observer, `${this.#path} ${opened}`, 'the agent will start with an empty cache', 'agent-store')
    return []
  }

  save(kept: readonly CachedResponse[]): void {
    try {
      writeDurably(this.#path, sealStore(kept, this.#key(), moment()))
      this.#isFailing = false
    } catch (error) {
      const hint = this.#remove()
      if (!this.#isFailing) warn(this.#observer, (error as Error).message, hint, 'agent-store')
      this.#isFailing = true
    }
  }

  #remove(): string {
    try {
      if (existsSync(this.#path)) rmSync(this.#path)
      return 'the cache is only in memory and will be lost on restart; free up disk space, or choose another folder with --store'
    } catch (error) {
      return `delete the outdated cache file before the agent next starts (${(error as Error).message})`
    }
  }

  #key(): Buffer {
    if (textOrNone(this.#keyFile) === '') writeDurably(this.#keyFile, randomBytes(32).toString('hex'))
    return storeKey(sensitive(readFileSync(this.#keyFile, 'utf8')), this.#bound)
  }
}

function moment(): Moment {
  return { boot: textOrNone('/proc/sys/kernel/random/boot_id'), sinceBootMs: sinceBootMs(), unixMs: Date.now() }
}

function textOrNone(path: string): string {
  return existsSync(path) ? readFileSync(path, 'utf8').trim() : ''
}
