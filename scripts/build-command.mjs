/**
 * Bundles the command's compiled modules into `cli/plenum.bundle` in the specified folder. `src/cli/bundle.ts` describes
 * the format. The library keeps its separate modules.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { isBuiltin } from 'node:module'
import { dirname, isAbsolute, join, posix, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { build } from 'rolldown'
import { writeBundle } from './write-bundle.mjs'

const dist = process.argv[2]
const folder = join(dist, 'cli')

/**
 * The packages that most commands load, and the prompts. They are bundled with their dependencies.
 * All other packages are loaded from `node_modules`.
 */
const BUNDLED = /^(?:commander|undici|yaml|zod|@bomb\.sh|@clack)(?:\/|$)/
const isExternal = (name, importer = '') =>
  isBuiltin(name) || (importer.startsWith(dist) && !name.startsWith('.') && !isAbsolute(name) && !BUNDLED.test(name))

/** Rewrites `import.meta` paths so that bundled code still finds files relative to its original compiled module. */
const ownPlaces = (distUrl) => ({
  name: 'own-places',
  transform(code, file) {
    const place = (path) => `new URL(${JSON.stringify(`./${relative(dist, path)}`)}, ${distUrl})`
    return code
      .replaceAll(/import\.meta\.url(?=\s*[).,;])/g, `${place(file)}.href`)
      .replaceAll('import.meta.dirname', `process.getBuiltinModule('node:url').fileURLToPath(${place(dirname(file))})`)
  },
})

/** undici loads `node:http2` at once, which slows every command. Plenum's client speaks only HTTP/1.1. */
const lateHttp2 = {
  name: 'late-http2',
  transform: (code, file) =>
    file.endsWith('/undici/lib/dispatcher/client.js')
      ? code.replace("require('./client-h2.js')", '(...args) => $&(...args)')
      : undefined,
}

const { output } = await build({
  input: join(folder, 'process.js'),
  platform: 'node',
  external: isExternal,
  plugins: [ownPlaces('$host.url'), lateHttp2],
  // A bundled module runs only if one of its exports is used, so no module may rely on being imported for its effects.
  treeshake: { moduleSideEffects: (id) => id === 'reflect-metadata' },
  output: { format: 'cjs', exports: 'named', preserveModules: true, comments: false, keepNames: true },
  write: false,
})

const chunks = output.toSorted((a, b) => isEntry(b) - isEntry(a))
function isEntry({ facadeModuleId }) {
  return facadeModuleId === join(folder, 'process.js')
}
const indexes = new Map(chunks.map(({ fileName }, index) => [fileName, index]))

/** Plenum's code loads Node's modules on first use too, unless `__toESM` is about to list their exports. */
const withLazyBuiltins = (code) =>
  code.replaceAll(/^(let (\w+) = require\("node:[^"]+")\);$(?!\n\2 = )/gm, '$1, true);')

/** A module has no keys until a property is read. So a module that is used whole, as in `Object.values`, is read at once. */
const withWholeModules = (code) =>
  code.replaceAll(/^const (require_[\w$]+) = require\("\.[^"]+"\);$/gm, (line, name) => {
    const wholeUses = code.split(name).filter((after, at) => at > 0 && !/^[\w$.]/.test(after))
    return wholeUses.length > 1 ? `${line} void ${name}.default;` : line
  })

function sourceOf({ fileName, code, facadeModuleId }) {
  const linked = (facadeModuleId?.startsWith(dist) ? withWholeModules(withLazyBuiltins(code)) : code)
    .replaceAll(/\brequire\("(\.[^"]+)"\)/g, (_, path) => `require(${indexes.get(posix.join(fileName, '..', path))})`)
    .replaceAll(/\bimport\("/g, '$host.import("')
    // A re-export must not run the module that it comes from.
    .replaceAll(
      /^exports\.(\w+) = (require_[\w$]+\.\w+);$/gm,
      'Object.defineProperty(exports, "$1", { enumerable: true, get: () => $2 });',
    )
  return `(function (exports, require, $host) { 'use strict'; ${linked}\n})\n`
}

const modules = chunks.map((chunk) => ({
  name: chunk.fileName.replace(/^.*?(?:dist|node_modules)\//, ''),
  source: sourceOf(chunk),
}))
const { RUNTIME } = await import(pathToFileURL(join(folder, 'bundle.js')))
writeBundle(join(folder, 'plenum.bundle'), modules, RUNTIME)

// The launcher is CommonJS, because Node then does not start its loader for ES modules.
await build({
  input: join(folder, 'launch.js'),
  platform: 'node',
  plugins: [ownPlaces("new URL('../', import.meta.url)")],
  treeshake: { moduleSideEffects: false },
  output: { file: join(folder, 'launch.cjs'), format: 'cjs', comments: false },
})
writeFileSync(
  join(folder, 'main.js'),
  "#!/usr/bin/env node\nimport launch from './launch.cjs'\n\nawait launch.runProcess()\n",
)

function licenceOf(installed) {
  const { name, version, license } = JSON.parse(readFileSync(join(installed, 'package.json'), 'utf8'))
  const file = readdirSync(installed).find((one) => /^licen[cs]e/i.test(one))
  return `${name} ${version}\n\n${file === undefined ? license : readFileSync(join(installed, file), 'utf8')}`
}
const foreign = chunks.flatMap(({ moduleIds }) => moduleIds).filter((id) => !id.startsWith(dist))
const packages = new Set(foreign.flatMap((id) => /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(id)?.[0] ?? []))
writeFileSync(join(folder, 'licences.txt'), [...packages].map(licenceOf).join('\n\n'))
