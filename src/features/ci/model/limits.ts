/**
 * Checks a pipeline against the limits of GitHub and GitLab, such as the number and size of secrets. Messages never
 * include a secret value. Pure.
 */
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
/**
 * Matches the values that GitLab can mask: at least 8 characters, with no whitespace. GitLab is stricter than this
 * pattern if variable expansion is on.
 */
const MASKABLE_ON_GITLAB = /^[^ \t\r\n\f\v]{8,}$/u

/** Returns the groups of variables that would map to the same CI secret, and so get the same value. */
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
    text: `the pipeline needs ${values.size} secrets, but GitHub allows only ${MAX_GITHUB_SECRETS} per environment`,
    hint: 'use one pipeline per team (--project), or store values in Vault with `generate` or `external`\ndo not work around the limit with repository secrets, because any branch can read them',
  }
  return [
    values.size > MAX_GITHUB_SECRETS ? tooMany : undefined,
    aboutValues(values, (value) => Buffer.byteLength(value) > MAX_GITHUB_SECRET_BYTES, {
      text: "the value exceeds GitHub's 48 KB limit for a secret",
      hint: 'store the value in Vault and declare the entry as `external`',
    }),
  ]
}

function ofGitlab({ values, areTeamsApart }: Needs): (Limitation | undefined)[] {
  const includes = {
    text: "on GitLab, any file included by .gitlab-ci.yml can access this pipeline's role and variables",
    hint: "require the hub owners' approval for changes to .gitlab-ci.yml and its included files, such as team pipelines\nor give each team its own GitLab project",
  }
  return [
    areTeamsApart ? includes : undefined,
    aboutValues(values, (value) => !MASKABLE_ON_GITLAB.test(value), {
      text: 'GitLab cannot mask a value that is shorter than 8 characters or contains a space or line break',
      hint: 'store the value as a protected, unmasked variable, or in Vault with `generate` or `external`',
    }),
    aboutValues(values, (value) => value.includes('$'), {
      text: 'GitLab alters values that contain "$" unless variable expansion is off',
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
