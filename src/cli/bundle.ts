/**
 * Runs the modules in the command's bundle, which `scripts/build-command.mjs` writes. A module is compiled and run when
 * one of its exports is first used, so a command pays only for the code that it needs.
 *
 * The bundle is one line of JSON (`Contents`), followed by the CommonJS source of each module. A module refers to
 * another by its index, and to a package or a Node module by name.
 */
import { runInThisContext } from 'node:vm'

/** The first module is the entry point. The offsets are in bytes, counted from the end of the JSON line. */
type Contents = readonly (readonly [name: string, start: number, end: number])[]

/** What the modules need from outside the bundle. */
export interface Host {
  /** The URL of the folder with the unbundled modules. */
  readonly url: string
  require(name: string): object
  import(name: string): Promise<unknown>
}

/** Returns the exports of the entry point. */
export function openBundle(bytes: Buffer, host: Host): object {
  const lineEnd = bytes.indexOf('\n')
  const contents: Contents = JSON.parse(bytes.toString('utf8', 0, lineEnd))
  const sources = bytes.subarray(lineEnd + 1)
  const modules: object[] = []
  const run = (index: number, exports: object): void => {
    const [name, start, end] = contents[index] ?? []
    runInThisContext(sources.toString('utf8', start, end), { filename: `plenum:${name}` })(exports, load, host)
  }
  const load = (id: number | string): object =>
    typeof id === 'string' ? host.require(id) : (modules[id] ??= filledOnUse((exports) => run(id, exports)))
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
