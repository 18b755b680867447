/**
 * `plenum ci`: writes a pipeline and prints the remaining setup steps. Also runs the pipeline's plan and apply jobs.
 */
import { openHub, referencesOf } from '../../../core/runtime/open-hub.ts'
import { applyMerged } from '../apply.ts'
import { commentOnRequest, planBranch } from '../plan.ts'
import { writePipeline, type WritePipelineOptions, type WrittenPipeline } from '../write.ts'
import { previewText } from '../model/preview.ts'
import { planDocument } from '../../../core/plan/index.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { showingPlans } from '../../../terminal/plan-output.ts'
import { confirmed } from '../../../terminal/question.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { reportApplied } from '../../../terminal/apply-report.ts'
import type { ApplyFlags, PlanFlags, WriteFlags } from './options.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'
import { plural } from '../../../base/text/plural.ts'
import { plenum } from '../../../base/findings/command-line.ts'

type System = WritePipelineOptions['system']

export async function writeCommand(system: System, options: WriteFlags, screen: Screen): Promise<number> {
  const made = await writePipeline(openHub(options, screen, 'unchecked'), {
    ...options,
    system,
    observer: screen,
    mayReplace: async (file) =>
      options.yes === true ||
      (screen.interactive && (await confirmed(`Replace ${file}? A copy will be saved.`, screen.io))),
  })
  if (options.dryRun === true)
    return concludeDryRun(
      screen,
      made.written.map((file) => `write ${file}`),
    )
  screen.print(made.written.map((file) => `wrote ${file}`).join('\n') || 'the pipeline is up to date')
  screen.say(
    [
      '\nbefore the pipeline runs for the first time:',
      ...stepsOf(system, made, options).map((step, at) => `  ${at + 1}. ${step}`),
    ].join('\n'),
  )
  screen.document(made)
  return 0
}

const ISSUERS = { github: 'https://token.actions.githubusercontent.com', gitlab: 'https://YOUR-GITLAB' }

function stepsOf(
  system: System,
  { name, branch, secrets, mount, include }: WrittenPipeline,
  { runner, project, environment }: WriteFlags,
): string[] {
  const issuer = ISSUERS[system]
  const isGithub = system === 'github'
  return [
    mount !== null &&
      `configure Vault to trust the jobs' tokens:\n       vault auth enable -path=${mount} jwt\n       vault write auth/${mount}/config oidc_discovery_url=${issuer} bound_issuer=${issuer}`,
    mount !== null &&
      `create the pipeline's roles: run ${plenum('apply')} twice as the \`operator\` role (the first run grants the permission to create them);\n     if the environment sets \`confined: true\`, run ${plenum('admin')} instead and give its output to Vault's administrator`,
    mount === null &&
      runner === undefined &&
      'a copied secret ID expires after 90 days: if you have a runner of your own, use --runner instead, which renews it',
    runner !== undefined &&
      `reserve the runner ${runner} for ${branch}, because any job on it can read its credentials, and connect it:\n       plenum credentials invite ci${project === undefined ? '' : `-${project}`} -e ${environment} --host HOST | ssh root@HOST plenum credentials join --yes --user USER`,
    `protect the branch ${branch}${isGithub ? `, and create the environment ${name}, restricted to that branch` : ''}`,
    secrets.length > 0 &&
      `add these ${isGithub ? 'secrets' : 'masked, protected variables'} to the environment ${name}: ${secrets.join(', ')}`,
    !isGithub &&
      secrets.length > 0 &&
      'clear "Expand variable reference" for each variable, or GitLab will alter values that contain "$"; GitLab cannot\n     mask a value that is shorter than 8 characters or contains a space or line break',
    !isGithub &&
      'to post plans as comments, set the masked variable PLENUM_COMMENT_TOKEN to a project token (Reporter, scope api)',
    include !== null && `add this to the \`include\` list in .gitlab-ci.yml:  - local: ${include}`,
  ].filter((step) => step !== false)
}

export async function planCommand(options: PlanFlags, screen: Screen): Promise<number> {
  const { base, project, offline = false, comment = false } = options
  const hub = openHub(options, screen, 'unchecked')
  return interruptible(async (signal) => {
    const how = { base, project, offline, observer: screen, signal }
    const plan = await planBranch(hub, how)
    screen.print(previewText(plan, { all: true, offline, now: Date.now() }))
    if (comment) await commentOnRequest(hub, plan, how)
    screen.document({ ...planDocument(plan), ...plan.review, pinned: plan.pinned, refused: plan.refused })
    if (plan.refused.length === 0) return 0
    screen.fail(
      'this branch has an `env`, `file` or `vault` reference that would be rejected after the merge',
      'see the plan for each rejected reference and how to fix it',
    )
    return 1
  })
}

export async function applyCommand(options: ApplyFlags, screen: Screen): Promise<number> {
  const { project, approle, dryRun = false } = options
  const hub = openHub(options, screen, referencesOf(project))
  const observer = showingPlans(screen, true)
  const result = await interruptible((signal) => applyMerged(hub, { project, approle, dryRun, observer, signal }))
  if (!dryRun) return reportApplied(result, screen)
  const { plan } = result
  observer.tell({ kind: 'planned', plan })
  const count = plan.changes.length
  const changes = count === 0 ? [] : [`apply ${plural(count, 'change')} to environment ${hub.environment}`]
  return concludeDryRun(screen, changes, { plan: planDocument(plan) })
}
