/**
 * Builds the web UI into the specified folder: one script, one style sheet, three fonts and the third-party licences.
 * Fails if the UI depends on Node or on any package other than Preact, or exceeds its size limits.
 */
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { build } from 'rolldown'
import { root } from './setup.mjs'

/** Size limits in bytes, after gzip. */
const LIMITS = { 'page.js': 64_000, 'page.css': 10_000 }
const FONTS = [
  ['sans', 400],
  ['sans', 600],
  ['mono', 400],
]
const BUNDLED = ['preact', '@fontsource/ibm-plex-sans', '@fontsource/ibm-plex-mono']

const [folder = join(root, 'dist/web')] = process.argv.slice(2)
const installed = (path) => join(root, 'node_modules', path)

const {
  output: [script],
} = await build({
  input: join(root, 'web/main.tsx'),
  tsconfig: join(root, 'web/tsconfig.json'),
  platform: 'browser',
  // The index files in src also export modules that need Node. Tree shaking drops them unless the UI uses them.
  external: (name, _, isResolved) => !isResolved && !/^(?:\.|preact(?:\/|$))/.test(name) && !name.startsWith(root),
  treeshake: { moduleSideEffects: false },
  write: false,
  output: { format: 'esm', minify: true, comments: { annotation: false } },
})
const foreign = [...script.imports, ...(script.code.match(/\b(?:Buffer|process)\.\w+/g) ?? [])]
if (foreign.length > 0)
  throw new Error(`the web UI uses modules or globals that are unavailable in a browser: ${foreign.join(', ')}`)

mkdirSync(folder, { recursive: true })
writeFileSync(join(folder, 'page.js'), script.code)
writeFileSync(
  join(folder, 'page.css'),
  [
    'base.css',
    'parts/parts.css',
    ...readdirSync(join(root, 'web/pages'))
      .filter((name) => name.endsWith('.css'))
      .sort()
      .map((name) => `pages/${name}`),
  ]
    .map((name) => readFileSync(join(root, 'web', name), 'utf8'))
    .join('\n'),
)
for (const name of ['index.html', 'icon.svg']) copyFileSync(join(root, 'web', name), join(folder, name))
for (const [family, weight] of FONTS) {
  const file = `@fontsource/ibm-plex-${family}/files/ibm-plex-${family}-latin-${weight}-normal.woff2`
  copyFileSync(installed(file), join(folder, `${family}-${weight}.woff2`))
}
writeFileSync(
  join(folder, 'licences.txt'),
  BUNDLED.map((name) => `${name}\n\n${readFileSync(installed(`${name}/LICENSE`), 'utf8')}`).join('\n\n'),
)

for (const [name, limit] of Object.entries(LIMITS)) {
  const { length } = gzipSync(readFileSync(join(folder, name)))
  if (length > limit) throw new Error(`${name} is ${length} bytes after gzip, but the limit is ${limit}`)
  console.log(`${name}: ${length} of ${limit} bytes after gzip`)
}
