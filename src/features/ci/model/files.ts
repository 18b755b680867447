/**
 * Generates the pipeline file for GitHub Actions or GitLab CI. Pure.
 *
 * The pipeline has three jobs. `check` has no access to Vault. `plan` can log in to Vault but cannot read secret
 * values. Only `apply` gets the secret values.
 *
 * Plenum is installed from a wheel or tarball in the repository, because it is in no package registry.
 */
import { stringify } from 'yaml'
import { type Hub, type Pipeline, pipelineFile, type PipelineScope } from '../../../hub/index.ts'

/** The settings of a pipeline. Every string is a plain name that needs no quoting. */
export interface PipelineDescription extends PipelineScope, Pick<Pipeline, 'system' | 'branch'> {
  readonly name: string
  /** The hub's folder, relative to the repository root. Empty if the hub is at the root. */
  readonly folder: string
  readonly source: 'wheel' | 'tarball'
  readonly approle: boolean
  readonly runner?: string | undefined
  readonly variables: readonly string[]
}

export const APPROLE_VARIABLES = ['PLENUM_ROLE_ID', 'PLENUM_SECRET_ID'] as const

/** Any platform's wheel works, because the jobs load no native code. */
export const WHEEL_PATTERN = 'vendor/plenum_cli-*.whl'
const UNPACKED = 'node_modules/.plenum-cli'

const PACKAGES = {
  tarball: {
    plenum: 'node_modules/.bin/plenum',
    install: [
      `node -e "assert.match(require('./package-lock.json').packages['node_modules/plenum'].resolved, /^file:/, 'Plenum has to come from its tarball')"`,
      'npm ci --ignore-scripts --no-audit --no-fund',
    ],
  },
  // The job's own Node runs the wheel's contents, so nothing from a package registry gets near the secret values.
  wheel: {
    plenum: `node ${UNPACKED}/plenum_cli/package/bin/plenum.js`,
    install: ['rm -rf node_modules', 'mkdir node_modules', `unzip -q ${WHEEL_PATTERN} -d ${UNPACKED}`],
  },
}

/** Returns the variable names in the `env` references of one project, or of all projects. */
export function variablesOf({ entries }: Hub, project: string | undefined): string[] {
  const own = entries.filter((entry) => project === undefined || entry.project === project)
  const names = own.flatMap(({ fields }) => [...fields.values()].flatMap((one) => (one.kind === 'env' ? one.name : [])))
  return [...new Set(names)].sort()
}

/**
 * Returns the name under which CI stores the variable. GitHub does not allow secret names that start with `GITHUB_`.
 */
export function secretName(system: Pipeline['system'], variable: string): string {
  return system === 'github' && /^GITHUB_/i.test(variable) ? `PLENUM_${variable}` : variable
}

export function pipelineText(one: PipelineDescription): string {
  const login = one.runner === undefined ? '--approle' : `--runner ${one.runner}`
  const call = `plenum ci ${one.system} ${scopeOf(one)}${one.approle ? ` ${login} --branch ${one.branch}` : ''}`
  return `# Written by \`${call}\`.\n${yamlOf(one.system === 'github' ? github(one) : gitlab(one))}`
}

/** A `.gitlab-ci.yml` for a repository that has none. */
export function gitlabRootText(name: string): string {
  return yamlOf({
    workflow: { rules: [{ if: MERGE_REQUEST }, { if: '$CI_COMMIT_BRANCH' }] },
    include: [{ local: pipelineFile('gitlab', name) }],
  })
}

function yamlOf(value: object): string {
  return stringify(value, { lineWidth: 0, aliasDuplicateObjects: false })
}

function scopeOf({ environment, project, folder }: PipelineDescription): string {
  return `-e ${environment}${project === undefined ? '' : ` --project ${project}`}${folder === '' ? '' : ` --hub ${folder}`}`
}

function commandsOf(one: PipelineDescription, base: string): { check: string[]; plan: string; apply: string } {
  const { plenum } = PACKAGES[one.source]
  const plan = `${plenum} ci plan ${scopeOf(one)} --base ${base}`
  // A team's pipeline skips `doctor`, so that other teams' findings cannot block it.
  const doctor = one.project === undefined ? [`${plenum} doctor ${one.folder}`.trimEnd()] : []
  return {
    check: [`${plan} --offline`, ...doctor],
    plan: `${plan} --comment${one.approle ? ' --offline' : ''}`,
    apply: `${plenum} ci apply ${scopeOf(one)}${one.approle ? ' --approle' : ''}`,
  }
}

function github(one: PipelineDescription): object {
  const { name, branch, approle, variables } = one
  // CI checks out a pull request as a merge commit, whose first parent is the target branch.
  const commands = commandsOf(one, 'HEAD~1')
  const identity = approle ? {} : { 'id-token': 'write' }
  const secrets = variables.map((variable) => [variable, `\${{ secrets.${secretName('github', variable)} }}`])
  const running = (...steps: object[]): object => ({
    'runs-on': 'ubuntu-24.04',
    'timeout-minutes': 15,
    steps: [
      { uses: 'actions/checkout@v5', with: { 'fetch-depth': 2 } },
      { uses: 'actions/setup-node@v5', with: { 'node-version': 26, 'package-manager-cache': false } },
      { name: 'Install Plenum', run: PACKAGES[one.source].install.join('\n') },
      ...steps,
    ],
  })
  return {
    name,
    on: { pull_request: { branches: [branch] }, push: { branches: [branch] }, workflow_dispatch: {} },
    permissions: { contents: 'read' },
    jobs: {
      check: { if: "github.event_name == 'pull_request'", ...running(...commands.check.map((run) => ({ run }))) },
      plan: {
        if: "github.event_name == 'pull_request' && github.event.pull_request.head.repo.full_name == github.repository",
        permissions: { contents: 'read', 'pull-requests': 'write', ...identity },
        concurrency: { group: `${name}-\${{ github.ref }}`, 'cancel-in-progress': true },
        ...running({ run: commands.plan, env: { PLENUM_COMMENT_TOKEN: `\${{ github.token }}` } }),
      },
      apply: {
        if: `github.event_name != 'pull_request' && github.ref == 'refs/heads/${branch}'`,
        environment: name,
        permissions: { contents: 'read', ...identity },
        concurrency: { group: name, 'cancel-in-progress': false },
        ...running({ run: commands.apply, env: secrets.length === 0 ? undefined : Object.fromEntries(secrets) }),
        ...(one.runner && { 'runs-on': ['self-hosted', one.runner] }),
      },
    },
  }
}

const MERGE_REQUEST = '$CI_PIPELINE_SOURCE == "merge_request_event"'

function gitlab(one: PipelineDescription): object {
  const { name, branch, approle } = one
  const commands = commandsOf(one, '"$CI_MERGE_REQUEST_DIFF_BASE_SHA"')
  const identity = approle ? {} : { id_tokens: { PLENUM_ID_TOKEN: { aud: name } } }
  const request = `${MERGE_REQUEST} && $CI_MERGE_REQUEST_TARGET_BRANCH_NAME == "${branch}"`
  // Do not inherit any cache, artifact or script from the repository's other jobs. Otherwise those jobs could inject
  // code that reads the secret values.
  const common = {
    image: 'node:26-bookworm',
    inherit: { default: ['tags'] },
    dependencies: [],
    before_script: PACKAGES[one.source].install,
  }
  const review = { stage: 'test', ...common, variables: { GIT_DEPTH: '0' } }
  return {
    [`${name}:check`]: { ...review, rules: [{ if: request }], script: commands.check },
    [`${name}:plan`]: {
      ...review,
      rules: [{ if: `${request} && $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_MERGE_REQUEST_PROJECT_ID` }],
      ...identity,
      script: [commands.plan],
    },
    [`${name}:apply`]: {
      stage: 'deploy',
      ...common,
      // Do not inherit the pipeline's default variables, because any file that .gitlab-ci.yml includes can define them.
      // Such a file could set NODE_OPTIONS, or choose the value of a password that is missing from CI.
      inherit: { ...common.inherit, variables: false },
      rules: ['push', 'web'].map((by) => ({
        if: `$CI_PIPELINE_SOURCE == "${by}" && $CI_COMMIT_BRANCH == "${branch}"`,
      })),
      environment: name,
      resource_group: name,
      ...(one.runner && { tags: [one.runner] }),
      ...identity,
      script: [commands.apply],
    },
  }
}
