/** Tells the variables that may stay in Airflow's database from those that belong in Vault. Pure. */
import { classifyName, findStandIn } from '../../airflow/detect/index.ts'
import { textOf } from '../../hub/index.ts'
import type { FoundEntry } from './found.ts'

/** Whether this is a variable whose name and value suggest neither a secret nor a reference to one. */
export function isSetting({ kind, id, data }: { readonly kind: string } & Pick<FoundEntry, 'id' | 'data'>): boolean {
  const text = textOf(data.map(({ value = '' }) => value))
  return kind === 'variable' && classifyName(id, text).kind !== 'secret' && findStandIn(text.reveal()) === undefined
}
