/** `plenum uses`: prints a table of all ids, or every use of one id. */
import type { Needed } from '../join.ts'
import { listUses, type UsesOptions } from '../list.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { TRUST_HINT } from '../../../core/runtime/consent.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { table } from '../../../base/text/table.ts'
import { abridged } from '../../../base/text/plural.ts'

const STORES = { hub: 'plenum.yaml', vault: 'Vault', environment: 'environment', database: 'database' }

export async function uses(options: UsesOptions, screen: Screen, id: string | undefined): Promise<number> {
  const report = await interruptible((signal) => listUses({ ...options, id, observer: screen, signal }))
  const { entries, duplicates, unchecked } = report
  if (entries.length === 0) screen.say('no connections or variables are used or defined')
  else screen.print(id === undefined ? overview(entries) : entries.map(formatUses).join('\n\n'))
  for (const names of duplicates ?? []) screen.print(`\nsame credential:\n  ${names.map(visible).join('\n  ')}`)
  if (duplicates?.length === 0) screen.say('no duplicate credentials found')
  if (entries.some(({ state }) => state === 'unused'))
    screen.say(
      "entries listed as unused may still be needed: Airflow's settings, a library or other code may refer to them, or a DAG may build their ids at run time",
    )
  screen.document(report)
  if (unchecked === undefined) return entries.some(({ state }) => state === 'missing') ? 1 : 0
  const skipped = `which entries have a value in Vault${options.duplicates ? ', and which values are stored twice' : ''}`
  const hint = `not checked: ${skipped}\n${TRUST_HINT}\npass --offline to compare the code with local files only`
  screen.fail(unchecked, hint, 'address-untrusted')
  return 1
}

const storesOf = ({ definedIn }: Needed): string => definedIn.map((store) => STORES[store]).join(', ')

function overview(entries: readonly Needed[]): string {
  const rows = entries.map((one) => {
    const users = [...new Set(one.uses.flatMap(({ dags, file }) => (dags.length > 0 ? dags : file)))]
    return [one.kind, one.id, one.state, storesOf(one) || '-', abridged(users, 3) || '-']
  })
  return table([['KIND', 'ID', 'STATE', 'DEFINED IN', 'USED BY'], ...rows]).join('\n')
}

function formatUses(one: Needed): string {
  const rows = one.uses.map(({ file, line, column, by, how, atParseTime, dags }) => [
    `${file}:${line}:${column}`,
    by,
    how === 'read' && atParseTime ? 'read at parse time' : how,
    dags.join(', '),
  ])
  const defined = one.definedIn.length === 0 ? '' : `, in ${storesOf(one)}`
  return [`${one.kind} ${visible(one.id)}: ${one.state}${defined}`, ...table(rows)].join('\n  ')
}
