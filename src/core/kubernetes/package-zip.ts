/** Packs Plenum's Python package for a chart's pods, which import it from the zip file. */
import { zipSync } from 'fflate'
import { envVarsModule } from '../credentials/env-vars-files.ts'
import { packageFiles } from '../credentials/package-files.ts'
import { pluginEntryPoint } from '../credentials/plugin-files.ts'

let packed: string | undefined

/**
 * Returns the file in base64. Its bytes depend only on Plenum's release: Node's own zlib compresses differently from one
 * version to the next, and a zip file records local time.
 */
export function packageZip(): string {
  const files = (): [string, Uint8Array][] =>
    [...packageFiles('.', {}), ...envVarsModule('.'), ...pluginEntryPoint('.', true)].flatMap(({ path, text }) =>
      text === undefined ? [] : [[path.replaceAll('\\', '/'), Buffer.from(text.reveal())]],
    )
  const options = { level: 9, mtime: new Date(2000, 0, 1) } as const
  return (packed ??= Buffer.from(zipSync(Object.fromEntries(files()), options)).toString('base64'))
}
