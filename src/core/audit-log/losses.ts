import type { AuditLog } from './files.ts'
import type { AuditReading } from './read.ts'

/** Names each part of these logs that is lost, and may have held a request. */
export function lossesOf(logs: readonly AuditLog[], damaged: AuditReading['damaged']): string[] {
  return [
    ...logs.filter(({ hasHole }) => hasHole).map(({ name }) => `${name} lacks a rotated file`),
    ...damaged.map(({ file, lines }) => `${file} has lines that cannot be read: ${lines}`),
  ]
}
