/** Writes variables so that their reader gets each value back exactly. No quoting is right for two of them. Pure. */
import { shellQuote } from '../../airflow/index.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { fitsVariable, label, type Variable } from './variables.ts'

export type EnvFormat = 'shell' | 'compose' | 'systemd'

export const ENV_HEAD = '# Written by plenum env. It holds secrets: never commit it.\n'

/** The line for one variable, whose value has passed `fitsFormat`. */
export const ENV_LINES: Readonly<Record<EnvFormat, (name: string, value: string) => string>> = {
  shell: (name, value) => `export ${name}=${shellQuote(value)}`,
  compose: (name, value) =>
    `${name}="${value
      .replaceAll(/["\\$]/g, '\\$&')
      .replaceAll('\n', '\\n')
      .replaceAll('\r', '\\r')}"`,
  systemd: (name, value) => `${name}="${value.replaceAll(/["\\$`]/g, '\\$&')}"`,
}

const NOT_FOR_SYSTEMD = /[\uFEFF\p{Noncharacter_Code_Point}]/u

export function fitsFormat(value: Sensitive<string>, format: EnvFormat): boolean {
  return fitsVariable(value) && !(format === 'systemd' && NOT_FOR_SYSTEMD.test(value.reveal()))
}

/** @throws {CommandError} for a value that would not arrive as it is */
export function envText(variables: readonly Variable[], format: EnvFormat): Sensitive<string> {
  const unfit = variables.find(({ value }) => !fitsFormat(value, format))
  if (unfit !== undefined)
    throw new CommandError(
      'variable-unfit',
      `${label(unfit)} is over 64 KiB, or has a zero byte or another character that ${format} refuses`,
      { hint: 'use `plenum exec`, or choose other secrets with --secret' },
    )
  return sensitive(
    ENV_HEAD + variables.map(({ name, value }) => `${ENV_LINES[format](name, value.reveal())}\n`).join(''),
  )
}
