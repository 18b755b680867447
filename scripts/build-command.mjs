/**
 * Joins the compiled modules of the command into a few files, in the folder that is given. Node 20 spends a fifth of a
 * short command on finding and reading some hundred small modules. Dependencies stay outside, so that users can update
 * them, and the library keeps its single modules.
 */
import { dirname, isAbsolute, join, relative } from 'node:path'
import { build } from 'rolldown'

const folder = join(process.argv[2], 'cli')

/** Code that looks for a file beside itself goes on looking beside its compiled module. */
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
