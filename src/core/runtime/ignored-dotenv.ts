/** Notices a value that a developer has edited in `.env`, although programs now get that variable from Vault. */
import { join } from 'node:path'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { findEnvVars } from '../../hub/env-var-name.ts'
import { setHint } from '../../hub/external.ts'
import { readEnvLayers } from '../../hub/index.ts'
import { isDevelopment } from '../../hub/local-vault.ts'
import { type OpenHub, shown } from './open-hub.ts'

export function ignoredInDotenv(
  open: OpenHub,
  { name, path }: { readonly name: string; readonly path: string },
  served: Sensitive<string>,
): { readonly text: string; readonly hint: string } | undefined {
  const { hub, environment, files } = open
  const variable = findEnvVars(hub.entries, name).find(({ entry }) => entry.path === path)
  if (!isDevelopment(environment) || !variable?.entry.external || variable.isFile) return undefined
  const file = join(hub.folder, '.env')
  const line = readEnvLayers([file], { get: () => undefined }, files).get(name)
  if (line?.kind !== 'value' || ['', served.reveal()].includes(line.value.reveal())) return undefined
  return {
    text: `${name} in ${shown(file)} differs from the value that programs get from Vault`,
    hint: `${setHint(hub, variable)} if the file is right, then delete the line`,
  }
}
