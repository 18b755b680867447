/** Lists the DAG code and the scripts that depend on rows of Airflow's database, which Vault cannot replace. Pure. */
import type { Use } from '../../../sources/dags/index.ts'
import type { Facts, RowCommand } from './facts.ts'
import { isSample, placeName } from './places.ts'

export interface RowUse extends Pick<RowCommand, 'kind' | 'imports'>, Pick<Use, 'id'> {
  /** `defaulted` writes a row only if the lookup finds nothing. `command` is a write by a script's `airflow` command. */
  readonly how: 'listed' | 'written' | 'deleted' | 'defaulted' | 'command'
  readonly where: string
}

export function rowUsesOf({ dags, rowCommands }: Pick<Facts, 'dags' | 'rowCommands'>): RowUse[] {
  return [
    ...dags.uses.flatMap((use) => {
      const [{ kind, id }, how] = [use, howOf(use)]
      return kind === 'environment' || how === undefined ? [] : { kind, id, how, where: placeName(use) }
    }),
    ...rowCommands.flatMap(({ at, ...one }): RowUse | [] =>
      isSample(at) ? [] : { ...one, how: 'command', where: placeName(at) },
    ),
  ]
}

function howOf({ how, by }: Use): RowUse['how'] | undefined {
  if (by === 'Variable.setdefault') return 'defaulted'
  if (/^Variable\.a?delete$/.test(by)) return 'deleted'
  return how === 'written' || how === 'listed' ? how : undefined
}
