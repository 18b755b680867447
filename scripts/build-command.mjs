/**
 * Bundles the CLI's compiled modules into a few files in the specified folder. Without bundling, Node 20 spends a fifth
 * of a short command on finding and reading several hundred small modules. Dependencies are not bundled, so that users
 * can update them, and the library keeps its separate modules.
 */
import { dirname, isAbsolute, join, relative } from 'node:path'
import { build } from 'rolldown'

const folder = join(process.argv[2], 'cli')

/** Rewrites `import.meta` paths so that bundled code still finds files relative to its original compiled module. */
const ownPlaces = {
  name: 'own-places',
  transform(code, file) {
    const place = (path) => `new URL(${JSON.stringify(`./${relative(folder, path)}`)}, import.meta.url)`
    return code
      .replaceAll(/import\.meta\.url(?=\s*[).,;])/g, `${place(file)}.href`)
      .replaceAll('import.meta.dirname', `process.getBuiltinModule('node:url').fileURLToPath(${place(dirname(file))})`)
  },
}

await build({
  input: [join(folder, 'main.js'), join(folder, 'run.js')],
  platform: 'node',
  external: (name) => !name.startsWith('.') && !isAbsolute(name),
  plugins: [ownPlaces],
  output: { dir: folder, chunkFileNames: 'joined-[name]-[hash].js', comments: false, keepNames: true },
})
