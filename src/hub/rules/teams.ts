/** Checks that each project has its own folders and shares entries only with existing projects. */
import type { Hub } from '../hub.ts'
import { SHARED, teamFolders } from '../layout.ts'
import type { Complaint } from '../messages.ts'
import { nearestWord } from '../../airflow/index.ts'
import { isProjectName, PROJECT_NAME_FORM } from './names.ts'
import type { RuleContext } from './rule.ts'

export function checkTeams(context: RuleContext): void {
  checkVaultNames(context)
  checkSharing(context)
  if (context.draft.hub.teams === undefined) return
  checkIds(context)
}

/** Returns an error if the hub has no such project, and undefined otherwise. */
export function unknownProject({ projects }: Hub, project: string): Omit<Complaint, 'code'> | undefined {
  const names = projects.map(({ name }) => name)
  if (names.includes(project)) return undefined
  const meant = projects.find(({ vaultName }) => vaultName === project)?.name ?? nearestWord(project, names)
  const hint = meant === undefined ? `valid projects: ${names.join(', ')}` : `did you mean ${meant}?`
  return { text: 'unknown project', hint }
}

function checkVaultNames({ draft: { hub }, findings }: RuleContext): void {
  for (const { name, vaultName } of hub.projects) {
    const spot = { path: ['projects', name, ...(vaultName === undefined ? [] : ['vault_name'])], on: 'key' } as const
    const refuse = (text: string, hint: string): void => findings.error(spot, { code: 'hub-teams', text, hint })
    if (hub.teams !== undefined && (name === SHARED || vaultName === SHARED))
      refuse(
        `the name "${SHARED}" is reserved for the folder that all teams can read`,
        'rename the project, and set  shared: true  on its entries',
      )
    if (vaultName === undefined) continue
    if (!isProjectName(vaultName)) refuse('vault_name is not a valid project name', `use ${PROJECT_NAME_FORM}`)
    const other = hub.projects.find((one) => one.name !== name && [one.name, one.vaultName].includes(vaultName))
    if (other !== undefined)
      refuse(`this name is already used by project ${other.name}`, 'give each project a unique name')
  }
}

function checkSharing({ draft, document, findings }: RuleContext): void {
  for (const { entry, path } of draft.entries) {
    const { sharedWith } = entry
    if (sharedWith === undefined) continue
    if (!document.has(['teams'])) findings.warning({ path, on: 'key' }, SHARING_WITHOUT_ISOLATION)
    for (const [index, project] of (sharedWith === 'all' ? [] : sharedWith).entries()) {
      const unknown = unknownProject(draft.hub, project)
      if (unknown !== undefined)
        findings.error({ path: [...path, 'share_with', index], on: 'value' }, { ...unknown, code: 'hub-share' })
    }
  }
}

/**
 * Rejects variable keys that start with the name of a team's folder. For example, the variable `trading/x` would have
 * the same path as the variable `x` of team `trading`.
 */
function checkIds({ draft, findings }: RuleContext): void {
  const folders = new Set(teamFolders(draft.hub))
  for (const { entry, path } of draft.entries) {
    const [first = '', ...rest] = entry.id.split('/')
    if (entry.kind !== 'variable' || rest.length === 0 || !folders.has(first)) continue
    const text = `a variable key cannot start with ${first}/, because that is a team's folder`
    findings.error({ path, on: 'key' }, { code: 'hub-teams', text, hint: 'use _ instead of / in the key' })
  }
}

const SHARING_WITHOUT_ISOLATION: Complaint = {
  code: 'hub-share',
  text: 'sharing has no effect without team isolation: the tasks of every project can already read all connections and variables',
  hint: 'set  teams: apart  in plenum.yaml',
}
