/** Finds the files that still give a variable a value of their own, which no change in Vault reaches. */
import { globSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { mentions } from '../../base/text/mentions.ts'
import { abridged } from '../../base/text/plural.ts'
import { readEnvLayers } from '../../hub/index.ts'
import { type Observer, warn } from '../runtime/observer.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import { plenum } from '../../base/findings/command-line.ts'

function composeFiles({ hub, target }: OpenHub): string[] {
  return (target.airflowLocation?.compose?.files ?? []).map((path) => resolve(hub.folder, path))
}

/** Returns the env files that set the name. `load_dotenv()` also finds a `.env` in a subfolder with code. */
export function envFilesWith(open: OpenHub, name: string): string[] {
  const { hub, files } = open
  const folders = [hub.folder, ...composeFiles(open).map((path) => dirname(path))]
  const below = globSync('{*,*/*}/.env', { cwd: hub.folder, exclude: ['node_modules', 'logs'] }).toSorted()
  const paths = [
    ...folders.map((folder) => join(folder, '.env')),
    ...hub.envFiles,
    ...below.map((one) => join(hub.folder, one)),
  ]
  return [...new Set(paths)].filter((path) =>
    readEnvLayers([path], { get: () => undefined }, files).files[0]?.content?.values.has(name),
  )
}

/** Compose fills in `${NAME}` before any container starts, so it does not see Vault's value. */
export function warnOfComposeUses(open: OpenHub, names: readonly string[], observer: Observer): void {
  for (const path of composeFiles(open)) {
    const text = Buffer.from(open.files.read(path) ?? '').toString()
    // `$$NAME` is for the container's shell.
    const used = mentions([text.replace(/(?:^|\s)#.*|\$\$/gm, '')])
    const found = names.flatMap((name) => (used.has(name) && envFilesWith(open, name).length > 0 ? `\${${name}}` : []))
    if (found.length > 0)
      warn(
        observer,
        `${shown(path)} uses ${abridged(found, 8)}, which Compose fills in from .env and not from Vault`,
        `keep .env up to date too, or run ${plenum('adopt --all')}, which moves that use or says why it cannot`,
      )
  }
}
