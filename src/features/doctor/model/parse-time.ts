/** The reads of connections or variables that run each time a DAG file is loaded. */
import type { Use } from '../../../sources/dags/index.ts'

export function parseTimeReads(uses: readonly Use[], kind: Use['kind']): Use[] {
  const reads = uses.filter((use) => use.kind === kind && use.atParseTime && (use.how === 'read' || use.isWrapped))
  // The calls of a wrapper have the ids, so the read inside it adds nothing.
  return reads.some(({ isWrapped }) => isWrapped) ? reads.filter(({ isOpen }) => !isOpen) : reads
}
