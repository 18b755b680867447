/** Prints which secrets `plenum adopt` moves, and what stays in the files. */
import type { Adoption } from '../adopt.ts'
import type { Proposal } from '../project/proposal.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { abridged, plural } from '../../../base/text/plural.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { groupBy } from '../../../base/collections/groups.ts'
import type { StayedSecret } from '../model/secret-count.ts'
import { capped, visibleLines } from './lines.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export const kindOfSecret = (some: readonly StayedSecret[]): string =>
  some.every(({ isLocal }) => isLocal) ? 'secret' : 'secret for an outside system'

function explained(some: readonly StayedSecret[], all: boolean): string[] {
  const places = (where: readonly string[]): string => (all ? where.join(', ') : abridged(where, 3))
  return [...groupBy(some, ({ why, todo }) => [why, todo].filter(Boolean).join('; '))].map(([reason, group]) => {
    const names = group.map(({ name, where }) => (where.join() === `${name}:1` ? name : `${name} (${places(where)})`))
    return `  - ${places([...new Set(names)])}${reason && `: ${reason}`}`
  })
}

export function showUnmovable({ unmovable }: Proposal, screen: Screen): void {
  if (unmovable === undefined) return
  screen.say(visibleLines([`No ${kindOfSecret(unmovable)} can leave your files:`, ...explained(unmovable, false)]))
}

/** The last lines of an adoption. */
export function showSecrets({ secrets, status }: Adoption, screen: Screen, all: boolean): void {
  if (secrets === undefined || secrets.total === 0) return
  const { total, outside, moved, stayed, rotate } = secrets
  const verb = status === 'planned' ? 'would leave' : 'left'
  const [local, others] = [stayed.filter(({ isLocal }) => isLocal), stayed.filter(({ isLocal }) => !isLocal)]
  const count =
    outside.total === 0
      ? 'Found no secrets for outside systems in your files.'
      : `${outside.moved} of ${plural(outside.total, 'secret', 'secrets')} for outside systems ${verb} your files.`
  const lines = capped(explained(others, all), all, 4)
  if (outside.inPrivateFiles > 0)
    lines.push(`Other containers get ${outside.inPrivateFiles} of them through private env files outside the project.`)
  if (total > outside.total)
    lines.push(
      `${moved.length - outside.moved} of ${plural(total - outside.total, 'local or stock password', 'local or stock passwords')} ${status === 'planned' ? 'would move' : 'moved'}.${all || local.length === 0 ? '' : ' --all lists the others.'}`,
      ...(all ? explained(local, all) : []),
    )
  if (rotate.length > 0) lines.push(`Rotate these secrets, because git history has them: ${rotate.join(', ')}.`)
  const title = screen.stderrPaint.bold(`${count}${others.length > 0 ? ' Still in a file:' : ''}`)
  screen.say(['', title, ...lines.map((line) => visible(line))].join('\n'))
}

/** Lists every name, so that the user sees a secret that was taken for a setting. */
export function showNames({ secrets, status }: Adoption, screen: Screen): void {
  if (secrets === undefined) return
  const { remaining } = secrets
  const moved = [...new Set([...secrets.moved, ...secrets.removed])]
  const [hasMoved, remains] = status === 'planned' ? ['Would move', 'Would remain'] : ['Moved', 'Remains']
  const lines = [
    ...(moved.length > 0 ? [`${hasMoved}: ${moved.join(', ')}`] : []),
    ...remaining.map(({ path, names }) => `${remains} in ${path}: ${names.join(', ') || 'nothing'}`),
  ]
  if (status === 'planned' && moved.length > 0)
    lines.push('A dry run does not ask Airflow. A real run leaves in the files what Airflow could not read from Vault.')
  if (remaining.some(({ names }) => names.length > 0))
    lines.push(`If adopt took a secret for a setting, run ${plenum('set NAME')}, then adopt again.`)
  if (lines.length > 0) screen.say(`\n${visibleLines(lines)}`)
}
