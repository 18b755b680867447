/** The advice for a variable under `env_vars` that has no value. */
import { envVarName, findEnvVars } from '../../hub/env-var-name.ts'
import { type Observer, warn } from './observer.ts'
import { commandLineFor, type OpenHub } from './open-hub.ts'

type Listed = { readonly name: string; readonly path: string | undefined }

export function setCommand(open: OpenHub, { name, path }: Listed): string {
  const found = findEnvVars(open.hub.entries, name).find(({ entry }) => entry.path === path)
  return commandLineFor(
    `set ${found ? envVarName(open.hub.entries, found) : name}${found?.isFile ? ' --from-file FILE' : ''}`,
    open,
  )
}

export function warnOfUnset(open: OpenHub, one: Listed, observer: Observer): void {
  warn(observer, `${one.name} is not set, because Vault has no value for it`, `run \`${setCommand(open, one)}\``)
}
