/** The form for assigning a role to a user or group. */
import type { ListedHolder } from '../../src/features/ui/routes/people.ts'
import type { Grantee } from '../../src/features/ui/routes/people.ts'
import { PERSON_ROLES } from '../../src/hub/access/people-roles.ts'
import type { PersonRole } from '../../src/hub/index.ts'
import { Field, Select } from '../parts/controls.tsx'
import { ROLE_TEXT } from '../parts/roles.tsx'

export type Task =
  | { readonly action: 'invite' | 'add-group'; readonly holder?: undefined }
  | { readonly action: 'change' | 'link' | 'remove'; readonly holder: ListedHolder }

export interface Choices {
  readonly projects: readonly string[]
  readonly oidcMounts: readonly string[]
}

const VALID_HOURS = { '1 hour': 1, '24 hours': 24, '3 days': 72, '7 days': 168 }
type Valid = keyof typeof VALID_HOURS

export interface Draft {
  readonly name: string
  readonly role: PersonRole
  readonly isAll: boolean
  readonly projects: readonly string[]
  readonly keepsOthers: boolean
  readonly valid: Valid
  readonly mount: string | undefined
}

/**
 * Returns the form's initial values. If the user or group has several roles, the first role is preselected, and the
 * option to keep the other roles is turned on.
 */
export function draftOf({ holder }: Task, { oidcMounts }: Choices): Draft {
  const { name = '', grants = [], mount = oidcMounts[0] } = holder ?? {}
  const role = grants[0]?.role ?? 'review'
  const held = grants.filter((grant) => grant.role === role)
  return {
    name,
    role,
    isAll: held.some(({ project }) => project === undefined),
    projects: held.flatMap(({ project }) => project ?? []),
    keepsOthers: held.length < grants.length,
    valid: '24 hours',
    mount,
  }
}

export function requestOf({ action, holder }: Task, draft: Draft): Grantee {
  const { role, isAll, keepsOthers, mount } = draft
  const name = holder?.name ?? draft.name.trim()
  const validHours = action === 'invite' || action === 'link' ? VALID_HOURS[draft.valid] : undefined
  if (action === 'link') return { of: 'person', name, change: { kind: 'link' }, validHours }
  const projects = isAll ? 'all' : draft.projects
  if (action !== 'remove' && projects.length === 0) throw new Error('Choose at least one project.')
  const change =
    action === 'remove'
      ? ({ kind: 'remove' } as const)
      : ({ kind: action === 'change' && (isAll || !keepsOthers) ? 'change' : 'add', role, projects } as const)
  return action === 'add-group' || holder?.kind === 'group'
    ? { of: 'group', name, change, mount }
    : { of: 'person', name, change, validHours }
}

interface FieldsProps {
  readonly task: Task
  readonly choices: Choices
  readonly draft: Draft
  readonly onChange: (changed: Partial<Draft>) => void
}

export function DraftFields({ task: { action }, choices, draft, onChange }: FieldsProps) {
  const expiry = (
    <Select
      label="Link expires after"
      value={draft.valid}
      options={Object.keys(VALID_HOURS) as Valid[]}
      onChange={(valid) => onChange({ valid })}
    />
  )
  if (action === 'link')
    return (
      <>
        <p>
          Use this for a forgotten password or a lost invite. The user’s current password, sessions and earlier links
          will stop working.
        </p>
        {expiry}
      </>
    )
  const toggle = (project: string, isOn: boolean) =>
    onChange({ projects: choices.projects.filter((one) => (one === project ? isOn : draft.projects.includes(one))) })
  return (
    <>
      {action !== 'change' && (
        <Field
          label="Name"
          hint={
            action === 'invite'
              ? 'The username for signing in. Use letters and digits, optionally separated by dots, underscores or hyphens.'
              : 'Exactly as your identity provider reports it.'
          }
          value={draft.name}
          onChange={(name) => onChange({ name })}
        />
      )}
      {action === 'add-group' && choices.oidcMounts.length > 1 && (
        <Select
          label="OIDC method"
          value={draft.mount ?? ''}
          options={choices.oidcMounts}
          onChange={(mount) => onChange({ mount })}
        />
      )}
      <fieldset class="role-choice">
        <legend>Role</legend>
        {PERSON_ROLES.map((role) => (
          <label key={role}>
            <input type="radio" name="role" checked={role === draft.role} onChange={() => onChange({ role })} />
            <b>{role}</b> <span class="quiet">{ROLE_TEXT[role]}</span>
          </label>
        ))}
        {draft.role === 'replace' && (
          <small>
            Anyone who can change a connection’s host can make Airflow send the password to a server of their choice.
          </small>
        )}
      </fieldset>
      <fieldset class="project-choice">
        <legend>Projects</legend>
        <LabeledCheckbox
          label="All projects, including future ones"
          isOn={draft.isAll}
          onChange={(isAll) => onChange({ isAll })}
        />
        {choices.projects.map((project) => (
          <LabeledCheckbox
            key={project}
            label={project}
            isOn={draft.isAll || draft.projects.includes(project)}
            isDisabled={draft.isAll}
            onChange={(isOn) => toggle(project, isOn)}
          />
        ))}
      </fieldset>
      {action === 'change' && !draft.isAll && (
        <LabeledCheckbox
          label="Keep their roles in other projects"
          isOn={draft.keepsOthers}
          onChange={(keepsOthers) => onChange({ keepsOthers })}
        />
      )}
      {action === 'invite' && expiry}
    </>
  )
}

function LabeledCheckbox(props: {
  label: string
  isOn: boolean
  isDisabled?: boolean
  onChange: (isOn: boolean) => void
}) {
  return (
    <label class="people-tick">
      <input
        type="checkbox"
        checked={props.isOn}
        disabled={props.isDisabled}
        onChange={(event) => props.onChange(event.currentTarget.checked)}
      />
      {props.label}
    </label>
  )
}
