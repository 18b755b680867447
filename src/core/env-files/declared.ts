/** Lists the variables and secrets that plenum.yaml gives a role, in the form that readers without the hub need. Pure. */
import { envVarsOf } from '../../hub/env-vars.ts'
import { type Hub, projectFolder, type RolePurpose } from '../../hub/index.ts'
import type { ListedVariable } from '../../vault/listed-variables.ts'
import type { ServiceFile } from '../../vault/service-folder.ts'
import { servedSecrets } from '../../hub/rotation-admins.ts'
import { listedVariable } from './list-lines.ts'
import { isEnvVarEntry } from '../../hub/env-var-entry.ts'

export function listedVariables(hub: Hub, purpose: RolePurpose): ListedVariable[] {
  return envVarsOf(hub, purpose).map(listedVariable)
}

export function declaredSecrets(
  hub: Hub,
  project: string,
): Pick<ServiceFile, 'mount' | 'path' | 'secrets' | 'binary' | 'envVars'> {
  const path = projectFolder(hub, project)
  const secrets = servedSecrets(hub, project)
    .filter((entry) => !isEnvVarEntry(entry))
    .map((entry) => ({
      name: entry.path.slice(path.length + 1),
      fields: [...entry.fields],
    }))
  const envVars = listedVariables(hub, { kind: 'project', project })
  return {
    mount: hub.vault.mount,
    path,
    secrets: secrets.map(({ name }) => name),
    binary: secrets.flatMap(({ name, fields }) =>
      fields.flatMap(([field, from]) =>
        from.kind === 'file' && from.encoding === 'base64' ? [`${name}.${field}`] : [],
      ),
    ),
    envVars: envVars.length === 0 ? undefined : envVars,
  }
}
