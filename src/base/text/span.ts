import { plural } from './plural.ts'

const UNITS = [
  ['day', 86_400],
  ['hour', 3600],
  ['minute', 60],
] as const

/** Formats a duration in its largest unit, rounded down, such as `3 days`. */
export function spanText(seconds: number): string {
  const [unit, size] = UNITS.find(([, one]) => seconds >= one) ?? []
  return unit === undefined ? 'less than a minute' : plural(Math.floor(seconds / size), unit)
}
