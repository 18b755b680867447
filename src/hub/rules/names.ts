/**
 * Rule: the names of the hub, its projects and environments are valid. Warns if there is nothing to manage.
 *
 * The names of policies and roles contain those of the hub and the project, and Vault compares them in lower case: two
 * projects that differ in case would share a role. A role's name ends with that of its project, and Vault accepts only
 * a letter, a digit or `_` at the end. A hub name with `-project-` in it could name the policies of another hub.
 */
import type { Complaint, Spot } from '../messages.ts'
import type { RuleContext } from './rule.ts'
import { isMapping, valueAt } from '../value.ts'
import { metadataTextProblem } from '../metadata-limits.ts'

const NAME = /^[a-z0-9][a-z0-9_.-]{0,62}$/

/** Whether a project may have this name. Imports ask this for projects that no file declares yet. */
export function isProjectName(name: string): boolean {
  return NAME.test(name) && !/[.-]$/.test(name)
}

export const PROJECT_NAME_FORM =
  'up to 63 lower-case letters, digits, underscores, dots or hyphens, starting with a letter or digit and not ending with a dot or hyphen'

export function checkNames({ draft, document, findings }: RuleContext): void {
  const { name, store, projects, environments } = draft.hub
  const report = (spot: Spot, complaint: Complaint | undefined): void => {
    if (complaint !== undefined) findings.error(spot, complaint)
  }
  report({ path: ['hub'], on: 'value' }, nameComplaint('the hub name', name) ?? hubComplaint(name))
  if (store !== undefined) report({ path: ['store'], on: 'value' }, nameComplaint('the store name', store))
  for (const environment of environments.keys()) {
    report({ path: ['environments', environment], on: 'key' }, nameComplaint('an environment name', environment))
  }
  for (const project of projects) {
    const path = ['projects', project.name]
    report({ path, on: 'key' }, nameComplaint('a project name', project.name) ?? projectComplaint(project.name))
    report({ path: [...path, 'owner'], on: 'value' }, ownerComplaint(project.owner))
    const isEmpty = !['connections', 'variables', 'secrets'].some((section) => document.has([...path, section]))
    if (isEmpty) findings.warning({ path, on: project.file === undefined ? 'key' : 'value' }, EMPTY_PROJECT)
  }
  const written = valueAt(document.plain ?? null, ['projects'])
  if (isMapping(written) && Object.keys(written).length === 0)
    findings.warning({ path: ['projects'], on: 'key' }, NO_PROJECTS)
}

const EMPTY_PROJECT: Complaint = {
  code: 'hub-empty-project',
  text: 'this project declares no entries',
  hint: 'add connections, variables or secrets, or remove the project',
}

const NO_PROJECTS: Complaint = {
  code: 'hub-no-projects',
  text: 'the hub has no projects',
  hint: 'run `plenum add` to create a project with its first connection or variable',
}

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

/** The owner is stored in the custom metadata of each entry. */
function ownerComplaint(owner: string | undefined): Complaint | undefined {
  if (owner === undefined) return undefined
  if (/\p{Cc}/u.test(owner))
    return { code: 'hub-name', text: 'the owner must be a single line without control characters' }
  const problem = metadataTextProblem(owner)
  return problem === undefined ? undefined : { code: 'hub-name', text: `the owner ${problem}` }
}

function projectComplaint(name: string): Complaint | undefined {
  if (isProjectName(name)) return undefined
  const text = 'a project name must not end with a dot or hyphen, because Vault rejects such role names'
  return { code: 'hub-name', text, hint: `use ${name.replace(/[.-]+$/, '')} instead` }
}

function hubComplaint(name: string): Complaint | undefined {
  if (!/-project(?:-|$)/.test(name)) return undefined
  return {
    code: 'hub-name',
    text: 'the hub name must not contain "-project", because its policy names could collide with those of another hub',
    hint: `use ${name.replaceAll('-project', '_project')} instead`,
  }
}
