/** Decides which rows the project's code needs, and warns of code whose writes Vault defeats. Pure. */
import { groupBy } from '../../../base/collections/groups.ts'
import { plenum } from '../../../base/findings/command-line.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { shellQuote } from '../../../base/text/shell-quote.ts'
import { type Observer, warn } from '../../../core/runtime/observer.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { matchesText } from '../../../sources/read/patterns.ts'
import type { RowUse } from '../../doctor/index.ts'
import { someOf } from './step.ts'

interface Named {
  readonly kind: string
  readonly id: string
}

const covers = (use: RowUse, { kind, id }: Named): boolean => use.kind === kind && matchesText(use.id, id)
const isComputed = ({ id }: RowUse): boolean => !/[^\W_]/.test(id)

/**
 * Returns a write that keeps an entry out of Vault. A connection that a script's command adds still moves, because the
 * command repeats one value. A write with an unknown ID concerns only what is a row today.
 */
export function writerOf(uses: readonly RowUse[], entry: Named, isRow: boolean): RowUse | undefined {
  return uses.find(
    (use) =>
      use.how !== 'listed' &&
      covers(use, entry) &&
      (entry.kind === 'variable' ? isRow || !isComputed(use) : isRow && use.how !== 'command'),
  )
}

/** Says why the row of an entry in Vault must stay. A row that code writes would come back anyway. */
export function whyRowIsUsed(uses: readonly RowUse[], entry: Named): string | undefined {
  const use = uses.find((one) => covers(one, entry) && (one.how === 'listed' || !isComputed(one)))
  if (use?.how !== 'listed') return use && `${use.where} writes them`
  return `${use.where} lists the rows, and would not find them in Vault. ${plenum('set')} does not change a row`
}

/** `entries` are in Vault, or will be. */
export function warnOfWriters(
  uses: readonly RowUse[],
  entries: readonly Named[],
  { hub, environment }: Pick<OpenHub, 'hub' | 'environment'>,
  observer: Observer,
): void {
  const writes = uses.filter(({ how }) => how !== 'listed' && how !== 'defaulted')
  for (const [use, ...others] of groupBy(writes, ({ where, kind }) => `${where} ${kind}`).values()) {
    const { where, kind, how } = use
    const written = entries.filter((entry) => [use, ...others].some((one) => covers(one, entry)))
    const [first, second] = new Set(written.map(({ id }) => id))
    if (first === undefined) continue
    const name = `${kind}:${second === undefined ? shellQuote(first) : 'ID'}`
    const set = plenum(`${kind === 'connection' ? 'edit' : 'set'} ${name}`, environment)
    const effect =
      how === 'deleted' || hub.airflow.backend === 'provider'
        ? 'That does not change what tasks get'
        : `Airflow refuses any value but Vault's, so this fails once the two differ, as after ${set}`
    const fix =
      kind === 'connection'
        ? `delete that ${how === 'command' ? 'command' : 'code'}, and change the connection with ${set}`
        : `to let it own the variable, run ${plenum(`remove ${name} --to-database`, environment)}. Otherwise delete the write`
    const verb = `${use.id.includes('*') ? 'may write' : 'writes'} ${kind}${second === undefined ? '' : 's'}`
    const ids = someOf(written.map(({ id }) => id))
    warn(observer, visible(`${where} ${verb} ${ids}, which Airflow reads from Vault. ${effect}`), visible(fix))
  }
}
