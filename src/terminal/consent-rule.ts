/** Decides how to handle a server or command that the user has not trusted yet. Pure. */

export interface ConsentSituation {
  /** The top-level command, such as `uses` or `import`. */
  readonly command: string
  readonly dryRun?: boolean | undefined
  readonly trust?: boolean | undefined
  readonly yes?: boolean | undefined
  /** Whether the command runs in a terminal and can prompt. */
  readonly interactive: boolean
  /** The process's environment variables. Never includes variables from a repository's `.env`. */
  readonly processEnv: NodeJS.ProcessEnv
}

export interface ConsentRule {
  /**
   * What to do about an untrusted server or command. `accept` saves it as trusted, without a prompt. `ask` prompts
   * first. `announce` prints the address and continues without saving anything.
   */
  readonly action: 'accept' | 'ask' | 'announce' | 'refuse'
  /** Whether this Plenum command is meant for inspecting repositories, including untrusted ones. */
  readonly isInspecting: boolean
}

const INSPECTING: ReadonlySet<string> = new Set(['adopt', 'doctor', 'test', 'uses'])

/**
 * Commands that can run on a repository that does not use Plenum yet. The repository may be someone else's, so these
 * commands never trust its files automatically, even in CI.
 */
const NEVER_A_PIPELINE_STEP: ReadonlySet<string> = new Set(['adopt', 'doctor', 'import'])

/**
 * Most CI systems set the `CI` variable. Jenkins, Azure Pipelines, TeamCity and CodeBuild may not set it, but each of
 * them sets a variable of its own.
 */
const CI_VARIABLES = [
  'CI',
  'GITHUB_ACTIONS',
  'GITLAB_CI',
  'JENKINS_URL',
  'TF_BUILD',
  'TEAMCITY_VERSION',
  'CODEBUILD_BUILD_ID',
]

export function consentRule(situation: ConsentSituation): ConsentRule {
  const { command, dryRun = false, trust = false, yes = false, interactive, processEnv } = situation
  const isPipeline = isInPipeline(processEnv)
  const isInspecting = (dryRun || INSPECTING.has(command)) && (!isPipeline || NEVER_A_PIPELINE_STEP.has(command))
  // Some CI runners give a job a terminal, but no one is there to answer a prompt.
  const canAsk = interactive && !isPipeline
  // A dry run has nothing to confirm, so its `--yes` answers no question.
  if (trust || (yes && !dryRun && (isInspecting || canAsk))) return { action: 'accept', isInspecting }
  return { action: canAsk ? 'ask' : isInspecting ? 'refuse' : 'announce', isInspecting }
}

/**
 * The stricter rule for running the probe where Airflow runs. Neither a script, a pipeline nor `--yes` implies consent,
 * because the command can do its other work without the probe.
 */
export function probeAction({ trust, yes, interactive, processEnv }: ConsentSituation): ConsentRule['action'] {
  if (trust === true) return 'accept'
  return interactive && yes !== true && !isInPipeline(processEnv) ? 'ask' : 'refuse'
}

export function isInPipeline(env: NodeJS.ProcessEnv): boolean {
  return CI_VARIABLES.some((name) => isSet(name, env))
}

function isSet(name: string, env: NodeJS.ProcessEnv): boolean {
  // JENKINS_URL alone does not prove a Jenkins job, because users set it in their own shell for the Jenkins CLI. A real
  // job also has a build number.
  if (name === 'JENKINS_URL' && !isSet('BUILD_NUMBER', env)) return false
  return !/^(?:|0|false)$/i.test(env[name] ?? '')
}
