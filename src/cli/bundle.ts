/**
 * Runs the modules in the command's bundle, which `scripts/write-bundle.mjs` writes. A module is read and run when one
 * of its exports is first used, so a command pays only for the code that it needs.
 *
 * The bundle is the length of `Contents` in four bytes, `Contents` as JSON, and then each module's CommonJS source and
 * bytecode, which may be empty. A module refers to another by its index, and to a package or a Node module by name.
 */
import { statSync } from 'node:fs'
import { Script } from 'node:vm'

export interface Contents {
  /** The `RUNTIME` that compiled the bytecode, if there is any. */
  readonly runtime?: string
  /** The first module is the entry point. The offsets are in bytes, counted from the end of the JSON. */
  readonly modules: readonly (readonly [name: string, source: number, bytecode: number, end: number])[]
}

/**
 * V8 rejects the bytecode of another version or other flags, but may crash on that of another platform or another build
 * of the same version. The program's size tells builds apart.
 */
export const RUNTIME: string = [
  process.version,
  process.platform,
  process.arch,
  statSync(process.execPath, { throwIfNoEntry: false })?.size,
].join(' ')

/** Returns a range of the bundle's bytes. The next call may overwrite them. */
export type Read = (start: number, end: number) => Buffer

/** What the modules need from outside the bundle. */
export interface Host {
  /** The URL of the folder with the unbundled modules. */
  readonly url: string
  require(name: string): object
  import(name: string): Promise<unknown>
}

export function readContents(read: Read): Contents & { readonly read: Read } {
  const base = 4 + read(0, 4).readUInt32LE()
  const contents: Contents = JSON.parse(read(4, base).toString())
  return { ...contents, read: (start, end) => read(base + start, base + end) }
}

/** Returns the exports of the entry point. */
export function openBundle(bundle: Read, host: Host): object {
  const { runtime, modules, read } = readContents(bundle)
  const loaded: object[] = []
  const run = (index: number, exports: object): void => {
    const [name, source = 0, bytecode = 0, end = 0] = modules[index] ?? []
    const hasBytecode = runtime === RUNTIME && end > bytecode
    const bytes = read(source, hasBytecode ? end : bytecode)
    const options = {
      filename: `plenum:${name}`,
      ...(hasBytecode && { cachedData: bytes.subarray(bytecode - source) }),
    }
    new Script(bytes.toString('utf8', 0, bytecode - source), options).runInThisContext()(exports, load, host)
  }
  // The build adds `isLazy` where Plenum's code requires one of Node's modules.
  const load = (id: number | string, isLazy = false): object => {
    if (typeof id === 'number') return (loaded[id] ??= filledOnUse((exports) => run(id, exports)))
    return isLazy ? filledOnUse((empty) => Object.setPrototypeOf(empty, host.require(id))) : host.require(id)
  }
  return load(0)
}

/** Returns an object that calls `fill` when a property is first read. From then on, it is an ordinary object. */
function filledOnUse(fill: (empty: object) => void): object {
  const get = (_: unknown, key: string | symbol): unknown => {
    Object.setPrototypeOf(object, Object.prototype)
    try {
      fill(object)
    } catch (error) {
      // Fail again on the next use, instead of returning undefined for each export.
      Object.setPrototypeOf(object, trap)
      throw error
    }
    return Reflect.get(object, key)
  }
  const trap = new Proxy({}, { get })
  const object: object = Object.create(trap)
  return object
}
