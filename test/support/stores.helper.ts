/** Finds a hub's embedded stores. `env` has the HOME and XDG variables that the hub's commands get. */
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { configFolder } from '../../src/core/runtime/config-folder.ts'
import { claimStore, locateStores } from '../../src/core/runtime/store-location.ts'

const ownerOf = (folder: string, env: NodeJS.ProcessEnv) => ({ hub: { folder }, config: configFolder({ env }) })

/** Returns the folder with the stores of a hub that has no `store` key. */
export function storesOf(folder: string, env: NodeJS.ProcessEnv = process.env): string {
  return locateStores(ownerOf(folder, env)).named
}

/** After a hub was copied together with its user's home folder, gives the copied store to the copied hub. */
export function allowCopy(folder: string, env: NodeJS.ProcessEnv): void {
  const owner = ownerOf(folder, env)
  rmSync(owner.config.knownStores, { recursive: true })
  claimStore(owner, locateStores(owner).name)
}

/** Sets the port of a hub's embedded server before its first start. */
export function reservePort(folder: string, env: NodeJS.ProcessEnv, port: number): void {
  const owner = ownerOf(folder, env)
  const { name, named } = locateStores(owner)
  claimStore(owner, name)
  mkdirSync(named, { mode: 0o700 })
  writeFileSync(join(named, 'port'), `${port}\n`)
}

/** Puts the stores of a hub without `store` into `.plenum`, where earlier releases kept them. */
export function putInWorkTree(folder: string, env: NodeJS.ProcessEnv): void {
  const [data, run] = [storesOf(folder, env), join(folder, '.plenum')]
  cpSync(data, run, { recursive: true })
  for (const path of [data, join(run, 'store'), configFolder({ env }).knownStores])
    rmSync(path, { recursive: true, force: true })
}
