/** The routes behind People: `plenum people` and its subcommands. */
import * as z from 'zod'
import type { AccessChange } from '../../../core/people/grants.ts'
import type { AccessChanged } from '../../../core/runtime/steps.ts'
import { type Action, CONFIRMATION, type Confirmation, NAME, action, digestOf, inVisit } from './action.ts'
import { type AllPeople, changeGroup, changePerson, listPeople } from '../../people/index.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { PERSON_ROLES } from '../../../hub/access/people-roles.ts'
import { type PersonChange, type PersonOutcome, readOwnName } from '../../../core/people/person.ts'
import { capabilitiesOn } from '../../../core/apply/index.ts'
import { exposureStep } from '../../../core/incidents/record-exposure.ts'
import { ifDenied } from '../../../core/health/denied.ts'
import { listSignedIn, readAuthMounts } from '../../../vault/index.ts'
import { peopleMount } from '../../../hub/index.ts'
export type ListedHolder = AllPeople['holders'][number]

export interface PeopleScreen {
  /** Undefined if the visitor may not list them. */
  readonly people: AllPeople | undefined
  /** The people who have a session. Undefined if the visitor may not list them. */
  readonly signedIn: readonly string[] | undefined
  /** The visitor's own name among the people. */
  readonly self: string | undefined
  readonly mayManage: boolean
  readonly projects: readonly string[]
  readonly oidcMounts: readonly string[]
}

export const PEOPLE: Action<PeopleScreen> = action(z.strictObject({}), (visit) =>
  inVisit(visit, async (session) => {
    const { hub, client, signal } = session
    const anyUser = `auth/${peopleMount(hub)}/users/~`
    const [people, signedIn, methods, may, isOwn] = await Promise.all([
      visit.hidesProjects ? undefined : listPeople(visit.open, visit).catch(ifDenied),
      listSignedIn(client, peopleMount(hub)).catch(ifDenied),
      readAuthMounts(client, signal).catch(ifDenied),
      capabilitiesOn(client, [anyUser], signal),
      readOwnName(session),
    ])
    return {
      people,
      signedIn,
      self: people?.holders.find(({ kind, name }) => kind === 'person' && isOwn(name))?.name,
      mayManage: may(anyUser, 'update') === true,
      projects: hub.projects.map(({ name }) => name),
      oidcMounts: [...(methods ?? [])].flatMap(([path, { type }]) => (type === 'oidc' ? path.slice(0, -1) : [])),
    }
  }),
)

export type Grantee = { readonly name: string } & (
  | { readonly of: 'person'; readonly change: PersonChange; readonly validHours?: number | undefined }
  | { readonly of: 'group'; readonly change: AccessChange; readonly mount?: string | undefined }
)

export type GrantRequest = Grantee & { readonly confirm?: Confirmation | undefined }

export interface GrantResult extends AccessChanged, Partial<Pick<PersonOutcome, 'sessions'>> {
  /** What a confirmation must contain. */
  readonly digest: string
  readonly link?: { readonly url: string; readonly expiresAt: number } | undefined
  /** Whether the status lists secrets that the person could read, once the steps are taken. */
  readonly leavesExposure?: boolean
}

const ACCESS_CHANGE = z.union([
  z.strictObject({ kind: z.literal('remove') }),
  z.strictObject({
    kind: z.enum(['add', 'change']),
    role: z.enum(PERSON_ROLES),
    projects: z.union([z.literal('all'), z.array(NAME)]),
  }),
])
const COMMON = { name: NAME, confirm: CONFIRMATION.optional() }

export const GRANT: Action<GrantResult> = action(
  z.union([
    z.strictObject({
      ...COMMON,
      of: z.literal('person'),
      change: z.union([ACCESS_CHANGE, z.strictObject({ kind: z.literal('link') })]),
      validHours: z.int().min(1).max(168).optional(),
    }),
    z.strictObject({ ...COMMON, of: z.literal('group'), change: ACCESS_CHANGE, mount: NAME.optional() }),
  ]),
  async ({ open, origin: url, observer, signal, hidesProjects }, request) => {
    if (hidesProjects) throw new CommandError('entry-denied', 'only the `operator` role may change who has access')
    const { name, confirm } = request
    const approve = async (steps: readonly string[]) => confirm?.digests.includes(digestOf(steps)) === true
    const options = { observer, signal, url, approve }
    if (request.of === 'group') {
      const changed = await changeGroup(open, name, request.change, { ...options, oidcMount: request.mount })
      return { ...changed, digest: digestOf(changed.steps) }
    }
    const validMs = request.validHours && request.validHours * 3_600_000
    const { link, ...changed } = await changePerson(open, name, request.change, { ...options, validMs })
    const invite = link && { url: link.url.reveal(), expiresAt: link.expiresAt }
    const leavesExposure = changed.steps.includes(exposureStep(`person:${name}`))
    return { ...changed, digest: digestOf(changed.steps), link: invite, leavesExposure }
  },
)
