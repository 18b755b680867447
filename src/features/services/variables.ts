/** Decides which variable each field becomes. A name always has an underscore, so none is PATH, HOME or PYTHONPATH. Pure. */
import { type Sensitive, visible } from '../../base/sensitive/index.ts'
import type { ServiceField } from '../../vault/service.ts'
import { CommandError } from '../../base/findings/failure.ts'

export interface Variable extends ServiceField {
  readonly name: string
  /** The variable holds the path of a file with the value. */
  readonly isFile: boolean
}

/** Half of what Linux allows for one variable. */
const MAX_VARIABLE_BYTES = 64 * 1024

/** Whoever may write a secret must not decide thereby what code a program loads, or whom it trusts. */
const RESERVED = [
  /^(?:LD|DYLD|GLIBC|GCONV|BASH|OPENSSL|XDG|NPM_CONFIG|CORECLR|DOTNET|LUA|PYTHON|PERL|VAULT|BAO|PLENUM)_/,
  /^NODE_(?:OPTIONS|PATH|EXTRA_CA_CERTS|TLS_\w+)$/,
  /^GIT_(?:SSH|EXEC_PATH|EXTERNAL_DIFF|DIR|TEMPLATE_DIR|EDITOR|PAGER|(?:CONFIG|SSL)\w*)$/,
  /^(?:PROMPT|GIT_SSH|GIT_PROXY)_COMMAND$|_ASKPASS$|_CA_BUNDLE$/,
  /^(?:JAVA_TOOL|JDK_JAVA|_JAVA)_OPTIONS$|^(?:JAVA|GEM)_(?:HOME|OPTS|PATH)$/,
  /^(?:HTTPS?|ALL|NO)_PROXY$|^SSL_CERT_(?:FILE|DIR)$/,
]

export function fitsVariable(value: Sensitive<string>): boolean {
  return Buffer.byteLength(value.reveal()) <= MAX_VARIABLE_BYTES && !value.reveal().includes('\0')
}

/** @throws {CommandError} for a reserved name, and for two fields with one name */
export function variablesOf(
  fields: readonly ServiceField[],
  prefix = '',
  wantsFile: (field: ServiceField, name: string) => boolean = () => false,
): Variable[] {
  const variables = new Map<string, Variable>()
  for (const one of fields) {
    const plain = `${prefix}${one.secret}_${one.field}`.replaceAll(/\W/gu, '_').replace(/^\d/, '_$&').toUpperCase()
    const isFile = wantsFile(one, plain)
    const name = isFile ? `${plain}_FILE` : plain
    const other = variables.get(name)
    if (other !== undefined)
      throw new CommandError('variable-collision', `${label(other)} and ${label(one)} would both be ${name}`, {
        hint: 'rename one, or choose secrets with --secret',
      })
    if (RESERVED.some((pattern) => pattern.test(name)))
      throw new CommandError('variable-reserved', `${label(one)} would be ${name}, which changes how programs run`, {
        hint: 'rename it, or add --prefix APP_',
      })
    variables.set(name, { ...one, name, isFile })
  }
  return [...variables.values()]
}

export function label({ secret, field }: ServiceField): string {
  return visible(`${secret}.${field}`)
}
