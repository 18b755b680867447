/** Rule: each project has folders of its own, and shares only with projects that exist. */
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

/** Undefined when the hub has the project. */
export function unknownProject({ projects }: Hub, project: string): Omit<Complaint, 'code'> | undefined {
  const names = projects.map(({ name }) => name)
  if (names.includes(project)) return undefined
  const meant = projects.find(({ vaultName }) => vaultName === project)?.name ?? nearestWord(project, names)
  const hint = meant === undefined ? `there are ${names.join(', ')}` : `did you mean ${meant}?`
  return { text: 'the hub has no such project', hint }
}

function checkVaultNames({ draft: { hub }, findings }: RuleContext): void {
  for (const { name, vaultName } of hub.projects) {
    const spot = { path: ['projects', name, ...(vaultName === undefined ? [] : ['vault_name'])], on: 'key' } as const
    const refuse = (text: string, hint: string): void => findings.error(spot, { code: 'hub-teams', text, hint })
    if (hub.teams !== undefined && (name === SHARED || vaultName === SHARED))
      refuse(`${SHARED} is the folder that all teams read`, 'rename the project, and give its objects  shared: true')
    if (vaultName === undefined) continue
    if (!isProjectName(vaultName)) refuse('a project cannot have this name', PROJECT_NAME_FORM)
    const other = hub.projects.find((one) => one.name !== name && [one.name, one.vaultName].includes(vaultName))
    if (other !== undefined) refuse(`project ${other.name} has this name too`, 'give each project a name of its own')
  }
}

function checkSharing({ draft, document, findings }: RuleContext): void {
  for (const { entry, path } of draft.entries) {
    const { sharedWith } = entry
    if (sharedWith === undefined) continue
    if (!document.has(['teams'])) findings.warning({ path, on: 'key' }, NO_WALLS)
    for (const [index, project] of (sharedWith === 'all' ? [] : sharedWith).entries()) {
      const unknown = unknownProject(draft.hub, project)
      if (unknown !== undefined)
        findings.error({ path: [...path, 'share_with', index], on: 'value' }, { ...unknown, code: 'hub-share' })
    }
  }
}

/** In the common folder, the variable `trading/x` has the path that `x` has in the folder of trading. */
function checkIds({ draft, findings }: RuleContext): void {
  const folders = new Set(teamFolders(draft.hub))
  for (const { entry, path } of draft.entries) {
    const [first = '', ...rest] = entry.id.split('/')
    if (entry.kind !== 'variable' || rest.length === 0 || !folders.has(first)) continue
    const text = `${first}/ is the folder of a team, so no key may begin with it`
    findings.error({ path, on: 'key' }, { code: 'hub-teams', text, hint: 'use _ instead of / in the key' })
  }
}

const NO_WALLS: Complaint = {
  code: 'hub-share',
  text: 'the tasks of every project can read this and all else, because teams are not apart',
  hint: 'write  teams: apart  in plenum.yaml',
}
