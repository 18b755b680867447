/** Compares what a pipeline needs with what GitHub and GitLab can store and isolate. Pure. No message has a value. */
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { groupBy } from '../../../base/collections/groups.ts'
import type { Pipeline } from '../../../hub/index.ts'
import { secretName } from './files.ts'

export interface Limitation {
  readonly text: string
  readonly hint: string
}

type System = Pipeline['system']

const MAX_GITHUB_SECRETS = 100
const MAX_GITHUB_SECRET_BYTES = 48 * 1024
/** With expansion on, GitLab masks fewer characters still. */
const MASKABLE_ON_GITLAB = /^[^ \t\r\n\f\v]{8,}$/u

/** The groups of variables that would get the same secret, and so the same value. */
export function collidingNames(system: System, variables: readonly string[]): string[][] {
  if (system !== 'github') return []
  const bySecret = groupBy([...new Set(variables)], (name) => secretName(system, name).toUpperCase())
  return [...bySecret.values()].filter(({ length }) => length > 1)
}

interface Needs {
  readonly system: System
  readonly areTeamsApart: boolean
  /** Each variable, with its value if this machine has one. */
  readonly values: ReadonlyMap<string, Sensitive<string> | undefined>
}

export function limitationsOf(needs: Needs): Limitation[] {
  return (needs.system === 'github' ? ofGithub(needs) : ofGitlab(needs)).flatMap((one) => one ?? [])
}

function ofGithub({ values }: Needs): (Limitation | undefined)[] {
  const tooMany = {
    text: `the pipeline needs ${values.size} secrets, and GitHub allows ${MAX_GITHUB_SECRETS} in an environment`,
    hint: 'use one pipeline per team (--project), or keep values in Vault with `generate` or `external`\nany branch can read a secret of the repository, so do not put the rest there',
  }
  return [
    values.size > MAX_GITHUB_SECRETS ? tooMany : undefined,
    aboutValues(values, (value) => Buffer.byteLength(value) > MAX_GITHUB_SECRET_BYTES, {
      text: 'larger than the 48 KB that GitHub allows for a secret',
      hint: 'keep the value in Vault: declare the entry as `external`',
    }),
  ]
}

function ofGitlab({ values, areTeamsApart }: Needs): (Limitation | undefined)[] {
  const includes = {
    text: "on GitLab, any file that .gitlab-ci.yml includes can get this pipeline's role and variables",
    hint: "require the hub owners' approval for .gitlab-ci.yml and every file that it includes, also a team's pipeline\nor give each team a GitLab project of its own",
  }
  return [
    areTeamsApart ? includes : undefined,
    aboutValues(values, (value) => !MASKABLE_ON_GITLAB.test(value), {
      text: 'GitLab cannot mask a value that has fewer than 8 characters, a space or several lines',
      hint: 'store it protected but unmasked, or keep it in Vault with `generate` or `external`',
    }),
    aboutValues(values, (value) => value.includes('$'), {
      text: 'GitLab changes a value with a "$" unless expansion is off',
      hint: 'clear "Expand variable reference" for the variable (in the API: raw=true)',
    }),
  ]
}

function aboutValues(
  values: Needs['values'],
  isAffected: (value: string) => boolean,
  { text, hint }: Limitation,
): Limitation | undefined {
  const names = [...values].flatMap(([name, value]) => (value !== undefined && isAffected(value.reveal()) ? name : []))
  return names.length === 0 ? undefined : { text: `${names.join(', ')}: ${text}`, hint }
}
