/** Rule: a pipeline names one repository and one branch, and that of a team has a wall around it. */
import type { DeclaredPipeline } from '../hub.ts'
import type { Complaint, DocPath } from '../messages.ts'
import { pipelinesOf } from '../pipeline-roles.ts'
import { mountComplaint } from './airflow-auth.ts'
import type { RuleContext } from './rule.ts'
import { unknownProject } from './teams.ts'
import { formComplaint } from './vault-paths.ts'

/** Whether the text stands for itself in a filter, an expression and a command of a pipeline. */
export function isPlainName(text: string): boolean {
  return /^\w[\w./-]*$/.test(text)
}

export function checkPipelines(context: RuleContext): void {
  for (const pipeline of [...context.draft.hub.environments.values()].flatMap(pipelinesOf)) check(pipeline, context)
}

function check(pipeline: DeclaredPipeline, { draft: { hub }, findings }: RuleContext): void {
  const { environment, project, repository, branch, system, mount = system } = pipeline
  const report = (below: DocPath, complaint: Omit<Complaint, 'code'> | undefined): void => {
    const path = [...pipelineKeys(environment, project), ...below]
    if (complaint !== undefined) findings.error({ path, on: 'key' }, { ...complaint, code: 'hub-pipeline' })
  }
  if (!/^[\w.-]+(?:\/[\w.-]+)+$/.test(repository))
    report(['repository'], { text: 'this is not the path of one repository', hint: 'write it as  acme/hub' })
  if (!isPlainName(branch) || branch.startsWith('refs/'))
    report(['branch'], { text: 'this is not the name of one branch', hint: 'write it as  main' })
  report(['mount'], formComplaint(mount) ?? mountComplaint(mount))
  if (project === undefined) return
  report([], unknownProject(hub, project))
  if (hub.teams !== 'apart')
    report([], { text: 'Vault cannot keep this pipeline to one project', hint: 'it needs  teams: apart' })
}

/** Where plenum.yaml declares the pipeline. */
export function pipelineKeys(environment: string, project: string | undefined): string[] {
  return ['environments', environment, 'vault', ...(project === undefined ? ['pipeline'] : ['team_pipelines', project])]
}
