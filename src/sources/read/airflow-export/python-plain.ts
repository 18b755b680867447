/**
 * Interprets unquoted YAML scalars like PyYAML's safe loader (a variant of YAML 1.1), because Airflow reads and writes
 * YAML exports with PyYAML. Exports quote strings such as `yes`, but a user may have edited the file.
 *
 *   yes, no, on, off    true, false        012       octal, 10      1:30    base 60, 90
 *   1_000               1000               0o12      string         1e3     string: PyYAML requires 1.0e+3
 *
 * The only difference from PyYAML is that dates stay strings. PyYAML converts them to objects, which Airflow cannot
 * store.
 */

const BOOLEAN = /^(?:(?<yes>yes|Yes|YES|true|True|TRUE|on|On|ON)|(?:no|No|NO|false|False|FALSE|off|Off|OFF))$/
const NOTHING = /^(?:~|null|Null|NULL|)$/
const INTEGER =
  /^(?<sign>[-+]?)(?:0b(?<binary>[01_]+)|0x(?<hex>[\da-fA-F_]+)|(?<sixty>[1-9][\d_]*(?::[0-5]?\d)+)|0(?<octal>[0-7_]+)|(?<decimal>0|[1-9][\d_]*))$/
const FLOAT =
  /^(?:(?<sign>[-+]?)(?<sixty>\d[\d_]*(?::[0-5]?\d)+\.[\d_]*)|(?<decimal>[-+]?\d[\d_]*\.[\d_]*(?:[eE][-+]\d+)?|\.\d[\d_]*(?:[eE][-+]\d+)?))$/
const INFINITE = /^(?<sign>[-+]?)\.(?:inf|Inf|INF)$/

/**
 * Converts an unquoted YAML scalar to JSON text, or returns undefined if the scalar is a string. Numbers keep every
 * digit. `NaN` and `Infinity` are spelled as in Python's `json` module.
 */
export function pythonPlain(text: string): string | undefined {
  if (NOTHING.test(text)) return 'null'
  const boolean = BOOLEAN.exec(text)
  if (boolean !== null) return boolean.groups?.['yes'] === undefined ? 'false' : 'true'
  const infinite = INFINITE.exec(text)?.groups
  if (infinite !== undefined) return infinite['sign'] === '-' ? '-Infinity' : 'Infinity'
  if (/^\.(?:nan|NaN|NAN)$/.test(text)) return 'NaN'
  return integer(text) ?? float(text)
}

function integer(text: string): string | undefined {
  const groups = INTEGER.exec(text)?.groups
  if (groups === undefined) return undefined
  const { sign, binary, hex, sixty, octal, decimal } = groups
  const value =
    sixty === undefined
      ? (whole(decimal, '') ?? whole(binary, '0b') ?? whole(hex, '0x') ?? whole(octal, '0o'))
      : inBase60(sixty.split(':').map((part) => BigInt(withoutUnderscores(part))))
  if (value === undefined) return undefined
  return sign === '-' && value !== 0n ? `-${value}` : `${value}`
}

/**
 * Parses digits in the base given by `prefix`, ignoring underscores. If there are only underscores, the result follows
 * PyYAML: the octal `0_` is 0, but `0x_` is invalid.
 */
function whole(digits: string | undefined, prefix: string): bigint | undefined {
  const plain = digits === undefined ? undefined : withoutUnderscores(digits)
  if (plain === undefined || (plain === '' && prefix !== '0o')) return undefined
  return plain === '' ? 0n : BigInt(`${prefix}${plain}`)
}

function inBase60(parts: readonly bigint[]): bigint {
  let value = 0n
  for (const part of parts) value = value * 60n + part
  return value
}

function float(text: string): string | undefined {
  const groups = FLOAT.exec(text)?.groups
  if (groups === undefined) return undefined
  const { sign, sixty, decimal } = groups
  if (decimal !== undefined) return jsonFloat(withoutUnderscores(decimal))
  let value = 0
  for (const part of withoutUnderscores(sixty ?? '').split(':')) value = value * 60 + Number(part)
  return jsonFloat(`${sign}${Number.isInteger(value) ? `${value}.0` : value}`)
}

/**
 * Converts a YAML float to valid JSON: `+.5` becomes `0.5`. JSON requires a digit on both sides of the point. It allows
 * neither a plus sign nor leading zeros.
 */
function jsonFloat(text: string): string {
  return text
    .replace(/^\+/, '')
    .replace(/^-?(?=\.)/, '$&0')
    .replace(/\.(?!\d)/, '.0')
    .replace(/^(-?)0+(?=\d)/, '$1')
}

function withoutUnderscores(digits: string): string {
  return digits.replaceAll('_', '')
}
