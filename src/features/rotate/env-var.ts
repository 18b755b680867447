/** Explains how to rotate an environment variable. A rule belongs to an entry, so the variable needs one. Pure. */
import { CommandError } from '../../base/findings/failure.ts'
import { type NamedEnvVar, servedFromError } from '../../core/entries/env-vars.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { inlineYaml } from '../../hub/edit/yaml-edit.ts'
import { isEnvSecret } from '../../hub/env-secret.ts'
import { envVarName } from '../../hub/pages.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'

export function envVarRotationError(open: OpenHub, variable: NamedEnvVar): CommandError {
  const { name, entry, isFile, to } = variable
  if (!isEnvSecret(entry))
    return servedFromError(open, variable, (id) => `run ${plenum(`rotate ${id}`)} to rotate that entry`)
  const [given, secret] = [envVarName(open.hub, variable), name.toLowerCase()]
  const id = `${entry.project}/${secret}`
  const item = inlineYaml({ secret, field: 'value', ...(isFile && { as: 'file' }), ...(to && { to: [...to] }) })
  const everywhere = open.hub.environments.size > 1 ? ', in each environment' : ''
  return new CommandError('rotation-no-rule', `${name} needs a secret of its own before it can have a rotation rule`, {
    hint: [
      `1. copy its value${everywhere}: \`${commandLine(`show ${given} --reveal`)} | ${commandLine(`add secret ${id} --field value --yes`)}\``,
      `2. remove the old one: ${plenum(`remove ${given} --yes`)}`,
      `3. list it under env_vars in plenum.yaml, and run ${plenum('up')}:  ${name}: ${item}`,
      `4. run ${plenum(`rotate ${id}`)}, which suggests a rule`,
      `to replace the value just once, run ${plenum(`set ${given}`)}`,
    ].join('\n'),
  })
}
