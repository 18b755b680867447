/** Maps secret fields to environment variable names: the name under `env_vars`, or else `SECRET_FIELD`. Pure. */
import { visible } from '../../base/sensitive/index.ts'
import type { ServiceField } from '../../vault/service.ts'
import { isReservedDerivedName, isReservedName } from '../../base/text/reserved-variables.ts'
import { CommandError } from '../../base/findings/failure.ts'

export interface Variable extends ServiceField {
  readonly name: string
  /**
   * True if the variable contains the path of a file that holds the value. False if the variable contains the value
   * itself.
   */
  readonly isFile: boolean
}

/** @throws {CommandError} if a name is reserved, or if two fields map to the same name */
export function variablesOf(
  fields: readonly ServiceField[],
  prefix = '',
  wantsFile: (field: ServiceField, name: string) => boolean = () => false,
): Variable[] {
  const variables = new Map<string, Variable>()
  for (const one of fields) {
    const { listed } = one
    const derived = `${prefix}${one.secret}_${one.field}`.replaceAll(/\W/gu, '_').replace(/^\d/, '_$&').toUpperCase()
    const plain = listed?.name ?? derived
    const isFile = listed?.isFile === true || wantsFile(one, plain)
    const name = isFile && listed?.isFile !== true ? `${plain}_FILE` : plain
    const other = variables.get(name)
    if (other !== undefined)
      throw new CommandError(
        'variable-collision',
        `${label(other)} and ${label(one)} both map to the variable ${name}`,
        {
          hint: 'rename one of them, or select only one of the secrets with --secret',
        },
      )
    if ((listed === undefined ? isReservedDerivedName : isReservedName)(name))
      throw new CommandError(
        'variable-reserved',
        `${label(one)} maps to the variable ${name}, which is reserved because it affects how programs run`,
        {
          hint: 'rename the secret or field, or pass a prefix such as --prefix APP_',
        },
      )
    variables.set(name, { ...one, name, isFile })
  }
  return [...variables.values()]
}

export function label({ secret, field }: ServiceField): string {
  return visible(`${secret}.${field}`)
}
