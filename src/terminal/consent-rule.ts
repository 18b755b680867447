/** Decides what a command does about a server or command that the user has not accepted yet. Pure. */

export interface ConsentSituation {
  /** The top-level command: `uses`, `import`. */
  readonly command: string
  readonly dryRun?: boolean | undefined
  readonly trust?: boolean | undefined
  readonly yes?: boolean | undefined
  /** There is a terminal to ask in. */
  readonly interactive: boolean
  /** The variables of the process. Those of a repository's `.env` are never among them. */
  readonly processEnv: NodeJS.ProcessEnv
}

export interface ConsentRule {
  /** `accept` records the consent, and so does a yes to `ask`. `announce` names the address and records nothing. */
  readonly action: 'accept' | 'ask' | 'announce' | 'refuse'
  /** The command is one that people run on any repository. */
  readonly isInspecting: boolean
}

const INSPECTING: ReadonlySet<string> = new Set(['adopt', 'doctor', 'test', 'uses'])

/** These are for a project that is no hub yet, so a pipeline is no sign that the project is the user's. */
const NEVER_A_PIPELINE_STEP: ReadonlySet<string> = new Set(['adopt', 'doctor', 'import'])

/** Most CI systems set CI. Jenkins, Azure Pipelines, TeamCity and CodeBuild may set only their own variable. */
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
  const isPipeline = CI_VARIABLES.some((name) => isSet(name, processEnv))
  const isInspecting = (dryRun || INSPECTING.has(command)) && (!isPipeline || NEVER_A_PIPELINE_STEP.has(command))
  // Some runners give a job a terminal, at which nobody would answer.
  const canAsk = interactive && !isPipeline
  if (trust || (yes && (isInspecting || canAsk))) return { action: 'accept', isInspecting }
  return { action: canAsk ? 'ask' : isInspecting ? 'refuse' : 'announce', isInspecting }
}

function isSet(name: string, env: NodeJS.ProcessEnv): boolean {
  // People also set JENKINS_URL in their own shell, for the Jenkins CLI. Only a job has a build number.
  if (name === 'JENKINS_URL' && !isSet('BUILD_NUMBER', env)) return false
  return !/^(?:|0|false)$/i.test(env[name] ?? '')
}
