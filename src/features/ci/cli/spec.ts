/** `plenum ci`: its options and help texts. */
import { Option } from 'commander'
import type { CommandSpec } from '../../../terminal/command.ts'

const commands = () => import('./pipelines.ts')
const project = (): Option => new Option('--project <name>', "one team's pipeline, for this project alone")
const approle = (): Option => new Option('--approle', 'sign in with PLENUM_ROLE_ID and PLENUM_SECRET_ID, not by OIDC')

const writing = (system: 'github' | 'gitlab', title: string): CommandSpec => ({
  name: system,
  summary: `write the pipeline for ${title}`,
  description:
    'Writes a pipeline that checks each pull request, comments its plan, and applies after the merge. Declares its repository and branch in plenum.yaml, so that the next apply makes its roles.',
  options: [
    new Option('--repository <path>', 'such as acme/hub (default: that of origin)').conflicts('approle'),
    new Option('--branch <name>', 'the protected branch that applies (default: that of origin, else main)'),
    project(),
    approle(),
    new Option('-y, --yes', 'replace a file that differs without asking'),
  ],
  examples: [`plenum ci ${system} -e prod`, `plenum ci ${system} -e prod --project trading`],
  run: async (options, screen) => (await commands()).writeCommand(system, options, screen),
})

export const CI_COMMAND: CommandSpec = {
  name: 'ci',
  summary: 'plan on each pull request, apply after the merge',
  description: 'Writes a pipeline for GitHub or GitLab, and has the steps that it runs.',
  examples: ['plenum ci github -e prod', 'plenum ci gitlab -e prod'],
  commands: [
    writing('github', 'GitHub Actions'),
    writing('gitlab', 'GitLab CI'),
    {
      name: 'plan',
      summary: 'the step for a pull request: a plan that needs no value',
      description: "Checks the hub, and compares its declarations with another commit and with Vault's metadata.",
      options: [
        new Option('--base <commit>', 'the commit of the target branch').makeOptionMandatory(),
        project(),
        new Option('--offline', 'do not ask Vault'),
        new Option('--comment', 'also put the plan on the pull request, with PLENUM_COMMENT_TOKEN'),
      ],
      examples: ['plenum ci plan -e prod --base origin/main --offline'],
      run: async (options, screen) => (await commands()).planCommand(options, screen),
    },
    {
      name: 'apply',
      summary: 'the step after the merge: sign in as the pipeline, and apply',
      description:
        'Applies without asking. Refuses an empty variable, and a commit that is not the newest of its branch.',
      options: [project(), approle()],
      examples: ['plenum ci apply -e prod'],
      run: async (options, screen) => (await commands()).applyCommand(options, screen),
    },
  ],
}
