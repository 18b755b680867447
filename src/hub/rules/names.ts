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
  'lower-case letters, digits, _ . and -, a letter or digit first, no . or - last, 63 characters at most'

export function checkNames({ draft, document, findings }: RuleContext): void {
  const { name, store, projects, environments } = draft.hub
  const say = (spot: Spot, complaint: Complaint | undefined): void => {
    if (complaint !== undefined) findings.error(spot, complaint)
  }
  say({ path: ['hub'], on: 'value' }, nameComplaint('the name of a hub', name) ?? hubComplaint(name))
  if (store !== undefined) say({ path: ['store'], on: 'value' }, nameComplaint('the name of a store', store))
  for (const environment of environments.keys()) {
    say({ path: ['environments', environment], on: 'key' }, nameComplaint('the name of an environment', environment))
  }
  for (const project of projects) {
    const path = ['projects', project.name]
    say({ path, on: 'key' }, nameComplaint('the name of a project', project.name) ?? projectComplaint(project.name))
    say({ path: [...path, 'owner'], on: 'value' }, ownerComplaint(project.owner))
    const isEmpty = !['connections', 'variables', 'secrets'].some((section) => document.has([...path, section]))
    if (isEmpty) findings.warning({ path, on: project.file === undefined ? 'key' : 'value' }, EMPTY_PROJECT)
  }
  const written = valueAt(document.plain ?? null, ['projects'])
  if (isMapping(written) && Object.keys(written).length === 0)
    findings.warning({ path: ['projects'], on: 'key' }, NO_PROJECTS)
}

const EMPTY_PROJECT: Complaint = {
  code: 'hub-empty-project',
  text: 'this project declares nothing',
  hint: 'give it connections, variables or secrets, or remove it',
}

const NO_PROJECTS: Complaint = {
  code: 'hub-no-projects',
  text: 'the hub has no project',
  hint: '`plenum add` creates one with the first connection or variable',
}

function nameComplaint(what: string, name: string): Complaint | undefined {
  if (NAME.test(name)) return undefined
  const lower = name.toLowerCase()
  const hint = NAME.test(lower) ? `write ${lower}` : undefined
  return {
    code: 'hub-name',
    text: `${what} has lower-case letters, digits, _ . and -, begins with a letter or digit, and has at most 63 characters`,
    hint,
  }
}

/** The owner is stored in the custom metadata of each entry. */
function ownerComplaint(owner: string | undefined): Complaint | undefined {
  if (owner === undefined) return undefined
  if (/\p{Cc}/u.test(owner)) return { code: 'hub-name', text: 'an owner is one line of visible characters' }
  const problem = metadataTextProblem(owner)
  return problem === undefined ? undefined : { code: 'hub-name', text: `this owner ${problem}` }
}

function projectComplaint(name: string): Complaint | undefined {
  if (isProjectName(name)) return undefined
  const text = 'the name of a project may not end in . or -: Vault has no role whose name ends so'
  return { code: 'hub-name', text, hint: `write ${name.replace(/[.-]+$/, '')}` }
}

function hubComplaint(name: string): Complaint | undefined {
  if (!/-project(?:-|$)/.test(name)) return undefined
  return {
    code: 'hub-name',
    text: 'the name of a hub may not hold "-project": policies of its projects and those of another hub could have one name',
    hint: `write ${name.replaceAll('-project', '_project')}`,
  }
}
