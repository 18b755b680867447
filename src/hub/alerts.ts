/** How `airflow.alerts` names an entry: a connection by its ID, and a variable as `variable:ID`. Pure. */
import type { Named } from './spellings.ts'

export const listedAs = ({ kind, id }: Named): string => (kind === 'connection' ? id : `${kind}:${id}`)

export function readListed(listed: string): { readonly kind: 'connection' | 'variable'; readonly id: string } {
  return { kind: listed.startsWith('variable:') ? 'variable' : 'connection', id: listed.replace(/^variable:/, '') }
}
