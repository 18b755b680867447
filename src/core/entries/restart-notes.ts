/** Says that a changed value reaches an environment variable only after a restart. Pure. */
import type { DeclaredEntry } from '../../hub/index.ts'

export function restartNotes(declared: DeclaredEntry | undefined, fields: readonly string[]): string[] {
  const names = declared?.envVars?.flatMap(({ name, field }) => (fields.includes(field) ? name : [])) ?? []
  if (names.length === 0) return []
  return [`running programs keep the old ${names.join(', ')}: restart Airflow, and what \`plenum exec\` started`]
}
