/** Defines `plenum ci`. */
import { defineCommand } from '../../../terminal/command.ts'
import { APPLY_OPTIONS, PLAN_OPTIONS, WRITE_OPTIONS } from './options.ts'

const commands = () => import('./pipelines.ts')

const writing = (system: 'github' | 'gitlab', title: string) =>
  defineCommand({
    name: system,
    summary: `Write the pipeline for ${title}`,
    description:
      'Writes a pipeline that checks each pull request, comments its plan, and applies after the merge. Declares its repository and branch in plenum.yaml, so that the next apply makes its roles.',
    options: WRITE_OPTIONS,
    examples: [`plenum ci ${system} -e prod`, `plenum ci ${system} -e prod --project trading`],
    run: async (options, screen) => (await commands()).writeCommand(system, options, screen),
  })

export const CI_COMMAND = defineCommand({
  name: 'ci',
  summary: 'Plan on pull requests and apply after the merge',
  description: 'Writes a pipeline for GitHub or GitLab, and has the steps that it runs.',
  examples: ['plenum ci github -e prod', 'plenum ci gitlab -e prod'],
  commands: [
    writing('github', 'GitHub Actions'),
    writing('gitlab', 'GitLab CI'),
    defineCommand({
      name: 'plan',
      summary: 'Plan a pull request, without access to values',
      description: "Checks the hub, and compares its declarations with another commit and with Vault's metadata.",
      options: PLAN_OPTIONS,
      examples: ['plenum ci plan -e prod --base origin/main --offline'],
      run: async (options, screen) => (await commands()).planCommand(options, screen),
    }),
    defineCommand({
      name: 'apply',
      summary: 'Log in as the pipeline and apply, after a merge',
      description:
        'Applies without asking. Refuses an empty variable, and a commit that is not the newest of its branch.',
      options: APPLY_OPTIONS,
      examples: ['plenum ci apply -e prod'],
      run: async (options, screen) => (await commands()).applyCommand(options, screen),
    }),
  ],
})
