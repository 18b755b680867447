/** `plenum people`: lists who has access. Its subcommands show a change, ask for confirmation and apply it. */
import { openHub } from '../../../core/runtime/open-hub.ts'
import { ADMINISTRATORS } from '../../../hub/index.ts'
import { PERSON_ROLES } from '../../../hub/access/people-roles.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { describeGrant } from '../../../core/people/grants.ts'
import type { PersonChange } from '../../../core/people/person.ts'
import { changeGroup, changePerson, listPeople, type PersonChanged } from '../people.ts'
import type { AccessChanged } from '../../../core/runtime/steps.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { approving } from '../../../terminal/approving.ts'
import type { AddFlags, LinkFlags, RemoveFlags } from './options.ts'
import { table } from '../../../base/text/table.ts'
import { isoMinute } from '../../../base/text/time.ts'
import { inviteSteps } from './invite-text.ts'
import { startDryRun } from '../../../terminal/dry-run.ts'
import { plenum } from '../../../base/findings/command-line.ts'

type Changed = AccessChanged & Partial<PersonChanged>

export async function people(options: GlobalOptions, screen: Screen): Promise<number> {
  const hub = openHub(options, screen, 'unchecked')
  const { holders, hidden, unchecked } = await interruptible((signal) => listPeople(hub, { observer: screen, signal }))
  const rows = holders.map(({ kind, name, path, grants, otherPolicies, isRevoked }) => {
    const roles = [...grants.map(describeGrant), ...otherPolicies.map(describePolicy)]
    const from = path === undefined ? '' : ` (${visible(path)})`
    return [kind, visible(name), `${isRevoked ? 'revoked: ' : ''}${roles.join(', ') || 'no role'}${from}`]
  })
  for (const line of table(rows, { minWidths: ['person'.length] })) screen.print(line)
  if (holders.length + hidden.length + unchecked.length === 0)
    screen.say(`no one has access yet: grant it with ${plenum('people add NAME --role edit --project PROJECT')}`)
  for (const mount of hidden)
    screen.warn(
      `this token is not allowed to list the ${mount === ADMINISTRATORS.mount ? 'administrators' : 'groups'} of auth/${mount}`,
      "use an administrator's token to list them",
    )
  if (unchecked.length > 0)
    screen.warn(
      `this list is incomplete: could not check ${visible(unchecked.join(', '))} for others who have the hub's policies`,
      "use an administrator's token; check any path that remains with the Vault CLI",
      'people-incomplete',
    )
  screen.document({ holders, hidden, unchecked })
  return 0
}

function describePolicy(name: string): string {
  return name === ADMINISTRATORS.policy ? `full access (policy ${name})` : `policy ${name}`
}

export function grant(kind: 'add' | 'change', name: string, options: AddFlags, screen: Screen): Promise<number> {
  const { role, project = [], allProjects = false } = options
  if (role === undefined) throw usageError('missing --role <role>', `choose one of: ${PERSON_ROLES.join(', ')}`)
  return changeAccess({ kind, role, projects: allProjects ? 'all' : project }, name, options, screen)
}

export async function changeAccess(
  change: PersonChange,
  name: string,
  options: LinkFlags & RemoveFlags,
  screen: Screen,
): Promise<number> {
  const { group = false, oidcMount, url, valid } = options
  const dryRun = startDryRun(options, screen)
  const hub = openHub(options, screen, 'unchecked')
  const { link, ...changed } = await interruptible<Changed>((signal) => {
    const how = { url, preview: dryRun?.preview, approve: approving(options, screen), observer: screen, signal }
    return group && change.kind !== 'link'
      ? changeGroup(hub, name, change, { ...how, oidcMount })
      : changePerson(hub, name, change, { ...how, validMs: valid })
  })
  if (dryRun !== undefined) return dryRun.conclude()
  const shown =
    link === undefined ? null : { url: link.url.reveal(), expiresAt: new Date(link.expiresAt).toISOString() }
  screen.document({ ...changed, link: shown })
  if (link === undefined) screen.say(outcomeText(changed, name, group))
  else {
    screen.say(
      `Send ${name} this single-use invite link over a private channel (expires ${isoMinute(link.expiresAt)}):`,
    )
    screen.print(link.url.reveal())
    for (const line of inviteSteps(hub, name, link.vaultAddress, url)) screen.say(line)
  }
  return changed.outcome === 'declined' || changed.sessions === 'left' ? 1 : 0
}

function outcomeText({ outcome }: Changed, name: string, isGroup: boolean): string {
  switch (outcome) {
    case 'declined':
      return 'nothing was changed'
    case 'unchanged':
      return `${name} already has this role${isGroup ? '' : `; run ${plenum(`people link ${name}`)} for a new invite link`}`
    case 'changed':
      return isGroup ? 'done; if you removed access, group members lose it immediately, even while logged in' : 'done'
  }
}
