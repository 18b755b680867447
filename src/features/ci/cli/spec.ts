/** Defines `plenum ci`. */
import { defineCommand } from '../../../terminal/command.ts'
import { APPLY_OPTIONS, PLAN_OPTIONS, WRITE_OPTIONS } from './options.ts'

const commands = () => import('./pipelines.ts')

const writing = (system: 'github' | 'gitlab', title: string) =>
  defineCommand({
    name: system,
    summary: `write the pipeline for ${title}`,
    description:
      'Writes a pipeline that checks each pull request, comments its plan, and applies after the merge. Declares its repository and branch in plenum.yaml, so that the next apply makes its roles.',
    options: WRITE_OPTIONS,
    examples: [`plenum ci ${system} -e prod`, `plenum ci ${system} -e prod --project trading`],
    run: async (options, screen) => (await commands()).writeCommand(system, options, screen),
  })

export const CI_COMMAND = defineCommand({
  name: 'ci',
  group: ['Services, pipelines and people', 3],
  summary: 'plan on each pull request, apply after the merge',
  description: 'Writes a pipeline for GitHub or GitLab, and has the steps that it runs.',
  examples: ['plenum ci github -e prod', 'plenum ci gitlab -e prod'],
  commands: [
    writing('github', 'GitHub Actions'),
    writing('gitlab', 'GitLab CI'),
    defineCommand({
      name: 'plan',
      summary: 'the step for a pull request: a plan that needs no value',
      description: "Checks the hub, and compares its declarations with another commit and with Vault's metadata.",
      options: PLAN_OPTIONS,
      examples: ['plenum ci plan -e prod --base origin/main --offline'],
      run: async (options, screen) => (await commands()).planCommand(options, screen),
    }),
    defineCommand({
      name: 'apply',
      summary: 'the step after the merge: sign in as the pipeline, and apply',
      description:
        'Applies without asking. Refuses an empty variable, and a commit that is not the newest of its branch.',
      options: APPLY_OPTIONS,
      examples: ['plenum ci apply -e prod'],
      run: async (options, screen) => (await commands()).applyCommand(options, screen),
    }),
  ],
})
