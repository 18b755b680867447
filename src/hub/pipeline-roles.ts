/**
 * The two JWT roles of a pipeline. Pure.
 *
 * Whoever can push a branch decides what its job does. So `plan` reads metadata, and neither reads nor writes a value.
 * `apply` has the policy of CI, or of the team's CI, and admits only a push or a start by hand on the one branch.
 */
import { entryRules, foldersOf, namePrefix } from './access-policies.ts'
import type { VaultRole } from './role.ts'
import type { DeclaredPipeline, Hub, Pipeline, PipelineScope, VaultTarget } from './hub.ts'
import { foldersOfProject, vaultNameOf } from './layout.ts'
import { admissionSettings } from './platform-login.ts'
import type { PolicyRule } from './policy-text.ts'
import { tokenSettings } from './role-settings.ts'

export type PipelineJob = 'plan' | 'apply'

export function pipelinesOf(target: VaultTarget | undefined): readonly DeclaredPipeline[] {
  return target?.kind === 'remote' ? (target.pipelines ?? []) : []
}

/** It names the file, the environment in CI that holds the values, and the audience of the tokens. */
export function pipelineName(hub: Hub, { environment, project }: PipelineScope): string {
  return `${namePrefix(hub)}${environment}${project === undefined ? '' : `.${vaultNameOf(hub, project)}`}`
}

/** From the root of the repository. */
export function pipelineFile(system: Pipeline['system'], name: string): string {
  return `${system === 'github' ? '.github/workflows' : '.gitlab'}/${name}.yml`
}

/** The default policy would allow it to write to a cubbyhole. A batch token leaves nothing in Vault's store. */
const PLAN_TOKEN = { token_type: 'batch', token_no_default_policy: true }

export function pipelineRole(hub: Hub, pipeline: DeclaredPipeline, job: PipelineJob): VaultRole {
  const team = pipeline.project === undefined ? '' : `-${vaultNameOf(hub, pipeline.project)}`
  const name = `${namePrefix(hub)}pipeline-${job}${team}`
  const audience = pipelineName(hub, pipeline)
  const claims = boundClaims(hub, pipeline, job)
  const policies = [job === 'plan' ? name : `${namePrefix(hub)}ci${team}`]
  return {
    name,
    policies,
    login: { kind: 'jwt', mount: mountOf(pipeline) },
    settings: {
      ...admissionSettings({ kind: 'jwt', audience, claims }),
      ...tokenSettings('ci', policies),
      ...(job === 'plan' ? PLAN_TOKEN : {}),
    },
  }
}

/** The claims that the role of a job requires, each with the values that it accepts. */
export function boundClaims(hub: Hub, pipeline: DeclaredPipeline, job: PipelineJob): Map<string, string[]> {
  const bound = Object.entries({ ...pipeline.claims, ...claimsOf(pipeline, job, pipelineName(hub, pipeline)) })
  return new Map(bound.map(([claim, values]) => [claim, [values].flat()]))
}

/** The event counts too: a job that a stranger's pull request or comment starts can have the branch as its `ref`. */
function claimsOf(pipeline: Pipeline, job: PipelineJob, name: string): Record<string, string | string[]> {
  const { system, repository, branch } = pipeline
  if (system === 'github') {
    if (job === 'plan') return { repository, event_name: 'pull_request' }
    const ref = `refs/heads/${branch}`
    const workflow = `${repository}/${pipelineFile(system, name)}@${ref}`
    return { repository, ref, event_name: ['push', 'workflow_dispatch'], environment: name, workflow_ref: workflow }
  }
  if (job === 'plan') return { project_path: repository, pipeline_source: 'merge_request_event' }
  return {
    project_path: repository,
    ref: branch,
    ref_type: 'branch',
    ref_protected: 'true',
    pipeline_source: ['push', 'web'],
    environment: name,
  }
}

const mountOf = ({ mount, system }: Pipeline): string => mount ?? system

const HEADING = 'the plan of a pull request, which logs in at auth/'

/** The policy names the auth method, so that the roles are found after plenum.yaml has lost the pipeline. */
export function branchHeading(pipeline: Pipeline): string {
  return HEADING + mountOf(pipeline)
}

/** Returns undefined for the text of any other policy. */
export function mountOfBranchPolicy(text: string): string | undefined {
  return text.split('\n')[1]?.split(HEADING)[1]
}

export function isPipelineRole(hub: Hub, name: string): boolean {
  return name.startsWith(`${namePrefix(hub)}pipeline-`)
}

export function branchRules(hub: Hub, project: string | undefined): PolicyRule[] {
  const { mount } = hub.vault
  const folders = project === undefined ? foldersOf(hub) : foldersOfProject(hub, project)
  return entryRules(mount, folders, [{ api: 'metadata', capabilities: ['read'], why: 'versions and marks, no value' }])
}
