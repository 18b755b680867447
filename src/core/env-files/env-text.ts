/**
 * Formats variables for a shell, Compose or systemd so that each value is read back exactly. Each format needs its own
 * quoting. Pure.
 */
import { shellQuote } from '../../airflow/index.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { fitsVariable } from '../../hub/env-var-values.ts'
import { label, type Variable } from './variables.ts'
import { plenum } from '../../base/findings/command-line.ts'

export type EnvFormat = 'shell' | 'compose' | 'systemd'

export const ENV_HEAD = '# Written by plenum env. It holds secrets: never commit it.\n'

/**
 * Maps each output format to a function that writes one variable as a line. Check the value with `fitsFormat` first.
 */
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

/** @throws {CommandError} if a value cannot be represented exactly in the format */
export function envText(
  variables: readonly Variable[],
  format: EnvFormat,
  mark: Record<string, string> = {},
): Sensitive<string> {
  const unfit = variables.find(({ value }) => !fitsFormat(value, format))
  if (unfit !== undefined)
    throw new CommandError(
      'variable-unfit',
      `${label(unfit)} cannot be written in the ${format} format: the value is larger than 64 KiB, or contains an unsupported character such as NUL`,
      { hint: `use ${plenum('exec')}, or choose other secrets with --secret` },
    )
  const lines = [...variables.map(({ name, value }) => [name, value.reveal()] as const), ...Object.entries(mark)]
  return sensitive(ENV_HEAD + lines.map(([name, value]) => `${ENV_LINES[format](name, value)}\n`).join(''))
}
