/**
 * Checks the names of the hub, its projects and its environments, and warns if the hub declares nothing.
 *
 * Policy and role names include the hub and project names, which leads to these restrictions:
 *
 * - Vault ignores case in policy and role names, so two projects that differ only in case would share a role.
 * - Vault requires a role name to end with a letter, a digit or `_`, and the project name is its last part.
 * - A hub name that contains `-project-` could collide with another hub's policy names.
 */
import type { Complaint, Spot } from '../messages.ts'
import type { RuleContext } from './rule.ts'
import { isMapping, valueAt } from '../value.ts'
import { metadataTextProblem } from '../formats/metadata-limits.ts'
import { declaredName } from '../prefix.ts'
import { plenum } from '../../base/findings/command-line.ts'

const NAME = /^[a-z0-9][a-z0-9_.-]{0,62}$/

/** Checks whether a project name is valid. `plenum import` also uses this for projects that are not declared yet. */
export function isProjectName(name: string): boolean {
  return NAME.test(name) && !/[.-]$/.test(name)
}

export const PROJECT_NAME_FORM =
  'up to 63 lower-case letters, digits, underscores, dots or hyphens, starting with a letter or digit and not ending with a dot or hyphen'

export function checkNames({ draft, document, findings }: RuleContext): void {
  const { store, projects, environments } = draft.hub
  const name = declaredName(draft.hub)
  const report = (spot: Spot, complaint: Complaint | undefined): void => {
    if (complaint !== undefined) findings.error(spot, complaint)
  }
  report({ path: ['hub'], on: 'value' }, nameComplaint('the hub name', name) ?? hubComplaint(name))
  if (store !== undefined) report({ path: ['store'], on: 'value' }, nameComplaint('the store name', store))
  for (const environment of environments.keys()) {
    report({ path: ['environments', environment], on: 'key' }, nameComplaint('an environment name', environment))
  }
  const overrides = [...environments.keys()].map(
    (one) => valueAt(document.plain ?? null, ['environments', one, 'overrides']) ?? null,
  )
  for (const project of projects) {
    const path = ['projects', project.name]
    report({ path, on: 'key' }, nameComplaint('a project name', project.name) ?? projectComplaint(project.name))
    report({ path: [...path, 'owner'], on: 'value' }, ownerComplaint(project.owner))
    const isEmpty = !['connections', 'variables', 'secrets', 'env_vars'].some((section) =>
      document.has([...path, section]),
    )
    // Another environment's file of overrides is not read.
    const mayHaveOverrides = overrides.some((one) => typeof one === 'string' || valueAt(one, [project.name]))
    if (isEmpty && !mayHaveOverrides)
      findings.warning({ path, on: project.file === undefined ? 'key' : 'value' }, EMPTY_PROJECT)
  }
  const written = valueAt(document.plain ?? null, ['projects'])
  if (isMapping(written) && Object.keys(written).length === 0)
    findings.warning({ path: ['projects'], on: 'key' }, noProjects())
}

const EMPTY_PROJECT: Complaint = {
  code: 'hub-empty-project',
  text: 'this project declares no entries',
  hint: 'add connections, variables or secrets, or remove the project',
}

const noProjects = (): Complaint => ({
  code: 'hub-no-projects',
  text: 'the hub has no projects',
  hint: `run ${plenum('add')} to create a project with its first connection or variable`,
})

function nameComplaint(what: string, name: string): Complaint | undefined {
  if (NAME.test(name)) return undefined
  const lower = name.toLowerCase()
  const hint = NAME.test(lower) ? `use ${lower} instead` : undefined
  return {
    code: 'hub-name',
    text: `${what} must start with a letter or digit and consist of at most 63 lower-case letters, digits, underscores, dots or hyphens`,
    hint,
  }
}

/** Checks that an owner can be stored in an entry's custom metadata. */
function ownerComplaint(owner: string | undefined): Complaint | undefined {
  if (owner === undefined) return undefined
  if (/\p{Cc}/u.test(owner))
    return { code: 'hub-name', text: 'the owner must be a single line without control characters' }
  const problem = metadataTextProblem(owner)
  return problem === undefined ? undefined : { code: 'hub-name', text: `the owner ${problem}` }
}

function projectComplaint(name: string): Complaint | undefined {
  if (isProjectName(name)) return undefined
  const text =
    'a project name must not end with a dot or hyphen, because Vault would reject the role that is named after the project'
  return { code: 'hub-name', text, hint: `use ${name.replace(/[.-]+$/, '')} instead` }
}

function hubComplaint(name: string): Complaint | undefined {
  if (!/-project(?:-|$)/.test(name)) return undefined
  return {
    code: 'hub-name',
    text: 'the hub name must not contain "-project", because the generated policy names could collide with those of another hub',
    hint: `use ${name.replaceAll('-project', '_project')} instead`,
  }
}
