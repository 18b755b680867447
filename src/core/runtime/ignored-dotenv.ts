/** Notices a value that a developer has edited in `.env`, although programs now get that variable from Vault. */
import { join, resolve } from 'node:path'
import { groupBy } from '../../base/collections/groups.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { decodeLossy } from '../../base/text/index.ts'
import { mentions } from '../../base/text/mentions.ts'
import { isForAirflow } from '../../hub/env-vars.ts'
import { listEnvVars } from '../../hub/env-var-name.ts'
import { setHint } from '../../hub/external.ts'
import { type EnvLayers, readEnvLayers } from '../../hub/env-layers.ts'
import { isDevelopment } from '../../hub/local-vault.ts'
import { entriesWith } from '../../hub/pages.ts'
import { type OpenHub, shown } from './open-hub.ts'

export type DotenvCheck = (
  variable: { readonly name: string; readonly path: string },
  served: Sensitive<string>,
) => { readonly text: string; readonly hint: string } | undefined

/** The check reads each file at most once. */
export function dotenvCheckOf(open: OpenHub): DotenvCheck {
  const { hub, environment, files } = open
  const file = join(hub.folder, '.env')
  const listed = isDevelopment(environment)
    ? listEnvVars(entriesWith(hub, 'envVars').filter(({ external }) => external))
    : []
  const byName = groupBy(listed, ({ name }) => name)
  let inCompose: ReadonlySet<string> | undefined
  let lines: EnvLayers | undefined
  return ({ name, path }, served) => {
    const variable = byName.get(name)?.find(({ entry }) => entry.path === path)
    // A name such as POSTGRES_PASSWORD can mean another value for each service.
    if (variable === undefined || variable.isFile || (variable.to?.length && !isForAirflow(variable))) return undefined
    lines ??= readEnvLayers([file], { get: () => undefined }, files)
    const line = lines.get(name)
    if (line?.kind !== 'value' || ['', served.reveal()].includes(line.value.reveal())) return undefined
    inCompose ??= composeVariables(open)
    if (inCompose.has(name)) return undefined
    return {
      text: `${name} in ${shown(file)} differs from the value that programs get from Vault`,
      hint: `${setHint(hub, variable)} if the file is right, then delete the line`,
    }
  }
}

/** Compose still takes these from `.env`. */
function composeVariables({ hub, target, files }: OpenHub): Set<string> {
  const contents = (target.airflowLocation?.compose?.files ?? []).map(
    (path) => files.read(resolve(hub.folder, path)) ?? '',
  )
  return mentions(contents.map((one) => (typeof one === 'string' ? one : decodeLossy({ bytes: one }))))
}
