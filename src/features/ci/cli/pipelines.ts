/** `plenum ci`: writes a pipeline and says what is left to set up; runs its steps. */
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

type System = WritePipelineOptions['system']

export async function writeCommand(system: System, options: WriteFlags, screen: Screen): Promise<number> {
  const made = await writePipeline(openHub(options, screen, 'unchecked'), {
    ...options,
    system,
    observer: screen,
    mayReplace: async (file) =>
      options.yes === true || (screen.interactive && (await confirmed(`Replace ${file}, and keep a copy?`, screen.io))),
  })
  screen.print(made.written.map((file) => `wrote ${file}`).join('\n') || 'the pipeline is up to date')
  screen.say(['\nbefore its first run:', ...stepsOf(system, made).map((step, at) => `  ${at + 1}. ${step}`)].join('\n'))
  screen.document(made)
  return 0
}

const ISSUERS = { github: 'https://token.actions.githubusercontent.com', gitlab: 'https://YOUR-GITLAB' }

function stepsOf(system: System, { name, branch, secrets, mount, include }: WrittenPipeline): string[] {
  const issuer = ISSUERS[system]
  const isGithub = system === 'github'
  return [
    mount !== null &&
      `let Vault trust the jobs' tokens:\n       vault auth enable -path=${mount} jwt\n       vault write auth/${mount}/config oidc_discovery_url=${issuer} bound_issuer=${issuer}`,
    mount !== null &&
      "make the roles with `plenum apply` (with the operator's token twice: the first gives it the right);\n     in a confined environment, `plenum admin` prints them for Vault's administrator",
    `protect the branch ${branch}${isGithub ? `, and make the environment ${name} for that branch alone` : ''}`,
    secrets.length > 0 &&
      `give the environment ${name} these ${isGithub ? 'secrets' : 'masked, protected variables'}: ${secrets.join(', ')}`,
    !isGithub &&
      secrets.length > 0 &&
      'clear "Expand variable reference" for each, or GitLab changes values with a "$"; it cannot mask a value with\n     fewer than 8 characters, a space or several lines',
    !isGithub && 'for comments, set the masked variable PLENUM_COMMENT_TOKEN to a project token (Reporter, scope api)',
    include !== null && `add to the list \`include\` in .gitlab-ci.yml:  - local: ${include}`,
  ].filter((step) => step !== false)
}

export async function planCommand(options: PlanFlags, screen: Screen): Promise<number> {
  const { base, project, offline = false, comment = false } = options
  const hub = openHub(options, screen, 'unchecked')
  return interruptible(async (signal) => {
    const how = { base, project, offline, observer: screen, signal }
    const plan = await planBranch(hub, how)
    screen.print(screen.calls(previewText(plan, { all: true, offline, now: Date.now() })))
    if (comment) await commentOnRequest(hub, plan, how)
    screen.document({ ...planDocument(plan), ...plan.review, refused: plan.refused })
    if (plan.refused.length === 0) return 0
    screen.fail('the apply after the merge would refuse a reference', 'the plan shows each, and how to fix it')
    return 1
  })
}

export async function applyCommand(options: ApplyFlags, screen: Screen): Promise<number> {
  const { project, approle } = options
  const hub = openHub(options, screen, referencesOf(project))
  const observer = showingPlans(screen, true)
  return reportApplied(
    await interruptible((signal) => applyMerged(hub, { project, approle, observer, signal })),
    screen,
  )
}
