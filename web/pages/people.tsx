/**
 * The People screen: lists who has which role in an environment, with actions to invite users, change their roles and
 * remove them.
 */
import { useState } from 'preact/hooks'
import type { ListedHolder } from '../../src/features/ui/routes/people.ts'
import type { PeopleScreen } from '../../src/features/ui/routes/people.ts'
import { PERSON_ROLES } from '../../src/hub/access/people-roles.ts'
import { ADMINISTRATORS } from '../../src/hub/index.ts'
import { addressOf, go } from '../address.ts'
import { Button, Search, Select } from '../parts/controls.tsx'
import { useLoad, useTitle } from '../parts/hooks.ts'
import { Notice, Pending } from '../parts/notices.tsx'
import { RoleLegend } from '../parts/roles.tsx'
import { ask } from '../vault/api.ts'
import { ENVIRONMENTS, environmentOf } from '../vault/site.ts'
import { ChangeDialog } from './people-change.tsx'
import type { Task } from './people-form.tsx'

const TYPES = {
  person: 'Person',
  administrator: 'Cluster administrator',
  group: 'SSO group',
  external: 'Granted outside Plenum',
}

export function People({ env }: { env: string }) {
  useTitle('People')
  const loaded = useLoad(() => ask(env, 'people', {}))
  const [find, setFind] = useState('')
  const [task, setTask] = useState<Task>()
  const screen = loaded.value
  // `confined` means that Plenum may not change access in this Vault. Only Vault's administrator can. The dialogs still
  // open, but their last step shows what to request from the administrator.
  const start = screen && (screen.mayManage || environmentOf(env).kind === 'confined') ? setTask : undefined
  return (
    <>
      <h1 class="unseen">People</h1>
      <div class="tools">
        <Search label="Search by name, role or project" value={find} onChange={setFind} />
        <Select
          label="Environment"
          value={env}
          options={ENVIRONMENTS}
          onChange={(to) => go(addressOf(`${to}/people`))}
        />
        {start && (
          <div class="actions">
            {screen?.oidcMounts[0] && <Button onClick={() => start({ action: 'add-group' })}>Add group</Button>}
            <Button look="main" onClick={() => start({ action: 'invite' })}>
              Invite
            </Button>
          </div>
        )}
      </div>
      <Pending of={loaded} />
      {screen && (
        <>
          <Limits env={env} screen={screen} />
          {screen.people !== undefined && (
            <Holders env={env} screen={screen} holders={screen.people.holders} find={find} start={start} />
          )}
          <RoleLegend />
          <p class="quiet">
            {screen.people !== undefined &&
              'This list does not show which invites are pending, because Vault does not report whether a link was used. '}
            <a href={addressOf(`${env}/access`)}>Access</a> also covers Airflow, pipelines and policies assigned outside
            Plenum.
          </p>
          {task && (
            <ChangeDialog
              env={env}
              task={task}
              choices={screen}
              onWritten={loaded.reload}
              onClose={() => setTask(undefined)}
            />
          )}
        </>
      )}
    </>
  )
}

function Limits({ env, screen: { people, mayManage } }: { env: string; screen: PeopleScreen }) {
  const unlisted = (mount: string) =>
    mount === '*'
      ? 'SSO groups and cluster administrators'
      : `${mount === ADMINISTRATORS.mount ? 'cluster administrators' : 'SSO groups'} (auth/${mount})`
  return (
    <>
      {people === undefined && (
        <Notice>You cannot list the users in {env}. This requires a role in all projects or the operator role.</Notice>
      )}
      {!mayManage &&
        (environmentOf(env).kind === 'confined' ? (
          <Notice>
            In {env}, only Vault’s administrator can change who has access. You can prepare a change here and send the
            listed steps to the administrator.
          </Notice>
        ) : (
          people !== undefined && (
            <Notice>Read-only: you need the operator role to invite, change or remove users.</Notice>
          )
        ))}
      {people !== undefined && people.unchecked.length > 0 && (
        <p class="quiet">Not searched for access that was granted outside Plenum: {people.unchecked.join(', ')}.</p>
      )}
      {people !== undefined && people.hidden.length > 0 && (
        <Notice tone="warn">
          This list may be incomplete: only Vault’s administrator can see {people.hidden.map(unlisted).join(' and ')}.
        </Notice>
      )}
    </>
  )
}

interface HoldersProps {
  readonly env: string
  readonly screen: PeopleScreen
  readonly holders: readonly ListedHolder[]
  readonly find: string
  readonly start: ((task: Task) => void) | undefined
}

function Holders({ env, screen: { signedIn, self }, holders, find, start }: HoldersProps) {
  const rows = holders.filter((holder) =>
    [holder.name, TYPES[holder.kind], ...rolesOf(holder).flat()]
      .join(' ')
      .toLowerCase()
      .includes(find.trim().toLowerCase()),
  )
  if (rows.length === 0)
    return (
      <div class="empty">
        <h2>{holders.length === 0 ? `No people in ${env} yet` : 'No matches'}</h2>
        <p>
          {holders.length === 0
            ? 'Invite a teammate to create an account for them, with a role in some or all projects.'
            : 'Try another name, role or project.'}
        </p>
      </div>
    )
  return (
    <table class="people">
      <thead>
        <tr>
          <th>Name</th>
          <th>Type</th>
          <th>Roles</th>
          {signedIn !== undefined && <th>Session</th>}
          {start && (
            <th>
              <span class="unseen">Actions</span>
            </th>
          )}
        </tr>
      </thead>
      <tbody>
        {rows.map((holder) => {
          const { kind, mount, name } = holder
          const isSelf = kind === 'person' && name === self
          const roles = rolesOf(holder)
          const action = (text: string, label: string, what: 'change' | 'link' | 'remove') => (
            <Button look="link" label={label} onClick={() => start?.({ action: what, holder })}>
              {text}
            </Button>
          )
          return (
            <tr key={`${kind}/${mount}/${name}`}>
              <th scope="row">
                <code>{name}</code> {isSelf && <span class="tag">you</span>}{' '}
                {holder.isRevoked && <span class="tag bad">revoked</span>}
              </th>
              <td class="quiet">{TYPES[kind]}</td>
              <td class="roles">
                {roles.map(([role, where]) => (
                  <span key={role + where}>
                    <span class="tag">{role}</span> {where}
                  </span>
                ))}
                {roles.length === 0 && <span class="quiet">No role</span>}
              </td>
              {signedIn !== undefined && (
                <td class="quiet">{kind === 'person' && (signedIn.includes(name) ? 'Signed in' : 'Not signed in')}</td>
              )}
              {start && (
                <td class="end">
                  {isSelf ? (
                    <span class="quiet">Only another administrator can change your access</span>
                  ) : kind === 'external' ? (
                    <code class="quiet">{holder.path}</code>
                  ) : (
                    <>
                      {kind !== 'administrator' && action('Change roles', `Change roles of ${name}`, 'change')}
                      {kind === 'person' && action('New link', `New link for ${name}`, 'link')}
                      {action('Remove', `Remove ${name}`, 'remove')}
                    </>
                  )}
                </td>
              )}
            </tr>
          )
        })}
      </tbody>
    </table>
  )
}

function rolesOf({ grants, otherPolicies }: ListedHolder): (readonly [role: string, where: string])[] {
  return [
    ...PERSON_ROLES.toReversed().flatMap((role) => {
      const projects = grants.filter((grant) => grant.role === role).map(({ project }) => project ?? 'all projects')
      return projects.length === 0 ? [] : [[role, projects.join(', ')] as const]
    }),
    ...otherPolicies.map((name) => ['policy', name] as const),
  ]
}
