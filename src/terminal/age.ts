/** Formats the age of a timestamp for tables. */

const UNITS = [
  ['d', 86_400],
  ['h', 3600],
  ['min', 60],
] as const

export function ageOf(time: string | null, now: number): string {
  if (time === null) return '-'
  const seconds = Math.max(0, now - Date.parse(time)) / 1000
  const [unit, size] = UNITS.find(([, one]) => seconds >= one) ?? ['s', 1]
  return `${Math.floor(seconds / size)} ${unit}`
}
