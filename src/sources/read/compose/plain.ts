/**
 * Converts an unquoted scalar in a compose file to the string that docker compose passes to the container. No side
 * effects.
 *
 * Compose uses Go's YAML parser, which recognizes dates and more number formats than YAML 1.2 (`012` is octal, `1_000`
 * is 1000). Compose then prints the dates and numbers in Go's format. There is one deliberate difference: where compose
 * would round a long number, this module keeps every digit that the author wrote.
 */

export type PlainText =
  | { readonly kind: 'nothing' }
  | { readonly kind: 'text'; readonly text: string }
  /**
   * A number that compose reformats. `isExact` is false if compose would round it. Even then, `text` keeps every digit.
   */
  | { readonly kind: 'number'; readonly text: string; readonly isExact: boolean }
  /** Infinity or NaN, which compose rejects. */
  | { readonly kind: 'refused' }

const DATE =
  /^(?<year>\d{4})-(?<month>\d{1,2})-(?<day>\d{1,2})(?:(?<gap>[Tt ])(?<hour>\d{1,2}):(?<minute>\d{1,2}):(?<second>\d{1,2})(?:\.(?<fraction>\d{1,9}))?(?<zone>Z|[-+]\d\d:\d\d)?)?$/
const FLOAT = /^[-+]?(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?$/
const INTEGER =
  /^(?<sign>[-+]?)(?:0[xX](?<hex>[\da-fA-F]+)|0[oO]?(?<octal>[0-7]+)|0[bB](?<binary>[01]+)|(?<decimal>\d+))$/

export function composePlain(written: string): PlainText {
  if (/^(?:|~|null|Null|NULL)$/.test(written)) return { kind: 'nothing' }
  if (/^(?:true|True|TRUE|false|False|FALSE)$/.test(written)) return { kind: 'text', text: written.toLowerCase() }
  if (/^(?:\.(?:nan|NaN|NAN)|[-+]?\.(?:inf|Inf|INF))$/.test(written)) return { kind: 'refused' }
  if (!/^[-+.\d]/.test(written)) return { kind: 'text', text: written }
  const date = goDate(written)
  if (date !== undefined) return numberOf(written, date)
  // In a number that starts with a decimal point, underscores are only allowed between digits.
  const digits = /^\..*(?:_(?!\d)|(?<!\d)_)/.test(written) ? written : written.replaceAll('_', '')
  if (/^-0(?:\.0)?$/.test(written)) return numberOf(written, '-0')
  const integer = integerOf(digits)
  if (integer !== undefined) return numberOf(written, integer.toString())
  if (!FLOAT.test(digits) || !Number.isFinite(Number(digits))) return { kind: 'text', text: written }
  const text = goFloat(Number(digits))
  return significant(text) === significant(digits)
    ? numberOf(written, text)
    : { kind: 'number', text: written, isExact: false }
}

function numberOf(written: string, text: string): PlainText {
  return text === written ? { kind: 'text', text } : { kind: 'number', text, isExact: true }
}

const MIN_INTEGER = -(2n ** 63n)
const MAX_INTEGER = 2n ** 64n - 1n

/**
 * Parses an integer, or returns undefined if `digits` is not one. As in Go, a number that needs more than 64 bits
 * counts as a float, not an integer.
 */
function integerOf(digits: string): bigint | undefined {
  const groups = INTEGER.exec(digits)?.groups
  if (groups === undefined) return undefined
  const { sign, hex, octal, binary, decimal = '' } = groups
  // `0129` is not valid octal, and a decimal integer cannot have a leading zero.
  if (/^0\d/.test(decimal)) return undefined
  const size =
    hex !== undefined
      ? BigInt(`0x${hex}`)
      : octal !== undefined
        ? BigInt(`0o${octal}`)
        : BigInt(binary === undefined ? decimal : `0b${binary}`)
  const value = sign === '-' ? -size : size
  // Go accepts an integer above the int64 range only if it is written without a sign.
  if (value < MIN_INTEGER || value > MAX_INTEGER || (sign === '+' && value >= -MIN_INTEGER)) return undefined
  return value
}

/**
 * Formats a float like Go's `%v`, using the fewest digits that identify the value exactly. Uses an exponent if the
 * value is below 1e-4 or at least 1e6.
 */
function goFloat(value: number): string {
  const [mantissa = '', exponent = ''] = value.toExponential().split('e')
  const power = Number(exponent)
  if (value === 0 || (power >= -4 && power < 6)) return String(value)
  return `${mantissa}e${power < 0 ? '-' : '+'}${String(Math.abs(power)).padStart(2, '0')}`
}

/** Returns the significant digits of a number: `-0.0120e5` gives `12`. */
function significant(number: string): string {
  return number
    .replace(/[eE].*$/, '')
    .replaceAll(/[-+.]/g, '')
    .replace(/^0+/, '')
    .replace(/0+$/, '')
}

/**
 * Formats a date as Go does, so `2024-01-02` becomes `2024-01-02 00:00:00 +0000 UTC`. Returns undefined if `written` is
 * not a date.
 */
function goDate(written: string): string | undefined {
  const groups = DATE.exec(written)?.groups
  if (groups === undefined) return undefined
  const { year = '', month = '', day = '', gap, hour = '0', minute = '0', second = '0', fraction = '', zone } = groups
  // Go requires a time zone if `T` separates the date and time, and rejects a time zone if a space separates them.
  if (gap !== undefined && (gap === ' ') !== (zone === undefined)) return undefined
  const date = new Date(Date.UTC(Number(year), Number(month) - 1, Number(day)))
  const isReal = date.getUTCMonth() === Number(month) - 1 && date.getUTCDate() === Number(day)
  if (!isReal || Number(hour) > 23 || Number(minute) > 59 || Number(second) > 59) return undefined
  const two = (text: string): string => text.padStart(2, '0')
  const parts = fraction.replace(/0+$/, '')
  const offset = zone === undefined || zone === 'Z' ? '+0000 UTC' : `${zone.replace(':', '')} ${zone.replace(':', '')}`
  const time = `${two(hour)}:${two(minute)}:${two(second)}${parts === '' ? '' : `.${parts}`}`
  return `${year}-${two(month)}-${two(day)} ${time} ${offset}`
}
