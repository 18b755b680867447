/** Defines `plenum ci`. */
import { defineCommand } from '../../../terminal/command.ts'
import { APPLY_OPTIONS, PLAN_OPTIONS, WRITE_OPTIONS } from './options.ts'

const commands = () => import('./pipelines.ts')

const writing = (system: 'github' | 'gitlab', title: string) =>
  defineCommand({
    name: system,
    summary: `Write the pipeline for ${title}`,
    description:
      'Writes a pipeline that checks each pull request, posts the plan as a comment, and applies after the merge. Also declares the repository and branch in plenum.yaml, so that the next apply creates the roles for the pipeline.',
    options: WRITE_OPTIONS,
    examples: [`plenum ci ${system} -e prod`, `plenum ci ${system} -e prod --project trading`],
    run: async (options, screen) => (await commands()).writeCommand(system, options, screen),
  })

export const CI_COMMAND = defineCommand({
  name: 'ci',
  summary: 'Plan on pull requests and apply after the merge',
  description: 'Writes a pipeline for GitHub or GitLab, and provides the commands that the pipeline runs.',
  examples: ['plenum ci github -e prod', 'plenum ci gitlab -e prod'],
  commands: [
    writing('github', 'GitHub Actions'),
    writing('gitlab', 'GitLab CI'),
    defineCommand({
      name: 'plan',
      summary: 'Plan a pull request without reading secret values',
      description:
        "Validates the hub's configuration, and compares it with the --base commit and with the metadata in Vault.",
      options: PLAN_OPTIONS,
      examples: ['plenum ci plan -e prod --base origin/main --offline'],
      run: async (options, screen) => (await commands()).planCommand(options, screen),
    }),
    defineCommand({
      name: 'apply',
      summary: 'Log in as the pipeline and apply, after a merge',
      description:
        'Applies without prompting. Fails if a referenced variable is empty, or if the commit is not the newest on its branch.',
      options: APPLY_OPTIONS,
      examples: ['plenum ci apply -e prod'],
      run: async (options, screen) => (await commands()).applyCommand(options, screen),
    }),
  ],
})
