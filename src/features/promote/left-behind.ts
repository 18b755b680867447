/** Names the people whose access a promotion does not copy. */
import { visible } from '../../base/sensitive/index.ts'
import { abridged } from '../../base/text/plural.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { readPeople } from '../../core/people/list.ts'
import { warn } from '../../core/runtime/observer.ts'
import { isConfined } from '../../hub/index.ts'
import type { Side } from './side.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** Call only for a target's first promotion: environments that are in use have different people on purpose. */
export async function warnOfPeopleLeftBehind(from: Side, to: Side): Promise<void> {
  if (from.target.kind !== 'remote') return
  const [source, target] = await Promise.all([peopleOf(from), peopleOf(to)])
  const left = source.filter((one) => !target.includes(one))
  if (left.length > 0)
    warn(
      to.observer,
      `people are not promoted, so ${to.environment} may lack: ${visible(abridged(left, 50))}`,
      `see their roles with ${plenum('people', from.environment)}, and add those who need ${to.environment}`,
    )
}

async function peopleOf(side: Side): Promise<string[]> {
  const people = await unlessDenied(() => readPeople(side, isConfined(side.target)))
  return people === 'hidden' ? [] : people.holders.map(({ kind, name }) => `${kind} ${name}`)
}
