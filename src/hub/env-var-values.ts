/** Checks whether a value suits the environment variable that carries it. Pure. */
import { classifyName } from '../airflow/detect/index.ts'
import type { Sensitive } from '../base/sensitive/index.ts'
import type { EnvVar } from './hub.ts'
import { plenum } from '../base/findings/command-line.ts'

/** Half of the Linux size limit for a single environment variable. */
const MAX_VARIABLE_BYTES = 64 * 1024

export function fitsVariable(value: Sensitive<string>): boolean {
  return new TextEncoder().encode(value.reveal()).length <= MAX_VARIABLE_BYTES && !value.reveal().includes('\0')
}

/** When in doubt, a value is a secret. */
export function looksLikeSetting(name: string, value: Sensitive<string>): boolean {
  return value.reveal().trim() !== '' && classifyName(name, value).kind === 'configuration'
}

export interface EnvVarProblem {
  readonly severity: 'error' | 'warning'
  readonly text: string
  readonly hint: string
}

export function envVarProblem(variable: EnvVar, value: Sensitive<string>): EnvVarProblem | undefined {
  const { name, isFile, isSetting } = variable
  if (!isFile && !fitsVariable(value))
    return {
      severity: 'error',
      text: `no program could get ${name}, because the value is over 64 KiB or contains NUL`,
      hint: `give programs the path of a file instead: ${plenum(`add env ${name} --as-file --from-file FILE`)}, or \`as: file\` in plenum.yaml if the name is listed`,
    }
  if (!isSetting || classifyName(name, value).kind !== 'secret') return undefined
  return {
    severity: 'warning',
    text: `${name} looks like a secret, but Airflow does not mask it in logs`,
    hint: 'remove its `setting: true` from plenum.yaml',
  }
}
