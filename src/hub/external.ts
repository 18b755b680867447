/**
 * Hints for an entry that is declared `external: true` but is missing from Vault. `plenum apply` cannot create such an
 * entry because plenum.yaml has no value for it, so a user must supply the value.
 */
import { shellQuote } from '../airflow/index.ts'
import type { ListedEnvVar } from './env-var-name.ts'
import type { DeclaredEntry, Hub, Shape } from './hub.ts'
import { isDevelopment } from './local-vault.ts'
import { fieldList } from './edit/shape-comment.ts'
import { envVarName, envVarsNamed } from './pages.ts'
import { plenum } from '../base/findings/command-line.ts'
import { ownEnvVar } from './env-var-entry.ts'

const fillHint = (): string =>
  `or run ${plenum('up --from SOURCE')} with an env file, another checkout or a development environment`

const hintWith = (...others: string[]): string =>
  [
    'the entry is declared with `external: true`, so plenum.yaml has no value for it',
    `enter the value with ${plenum('add')}, or replace \`external: true\` with a reference such as { env: NAME }`,
    ...others,
  ].join('\n')

/**
 * The hint for an `external` entry that is missing from Vault. Use this generic form when the names of the hub's
 * environments are not available.
 */
export const defaultExternalHint = (): string => hintWith()

/** Returns a text such as `postgres: host, login, password`. */
export function describeShape({ type, fields }: Shape): string {
  return [type ?? '', fieldList(fields)].filter((part) => part !== '').join(': ')
}

export function setHint(hub: Pick<Hub, 'entries'>, variable: ListedEnvVar<DeclaredEntry>): string {
  return `run ${plenum(`set ${envVarName(hub, variable)}${variable.isFile ? ' --from-file FILE' : ''}`)}`
}

/** Like `setHint`, for a caller that knows only the name, and the project or path of its entry. */
export function unsetHint(
  hub: Hub,
  { name, project, path }: { readonly name: string; readonly project?: string; readonly path?: string },
): string {
  const variable = envVarsNamed(hub, name).find(({ entry }) => entry.project === project || entry.path === path)
  return variable === undefined ? `run ${plenum(`set ${name}`)}` : setHint(hub, variable)
}

/** The hint for a missing entry whose shape is recorded. */
export function addHint(entry: DeclaredEntry): string | undefined {
  const { kind, id, shape } = entry
  const variable = ownEnvVar(entry)
  if (variable !== undefined) return setHint({ entries: [entry] }, { ...variable, entry })
  if (shape === undefined) return undefined
  const command = `add ${kind} ${shellQuote(id)}`
  return [
    `run ${plenum(command)} to enter its values (${describeShape(shape)})`,
    `in a script: ${plenum(`${command} --yes --from-file FILE`)}, with ${kind === 'secret' ? 'a JSON object' : 'a URI or JSON'} in FILE`,
  ].join('\n')
}

/**
 * Returns the environment that a hint should suggest copying from, preferring `dev`. No other is ever suggested
 * for development or for a local Vault, because it may be production.
 */
export function otherEnvironment({ environments }: Pick<Hub, 'environments'>, environment: string): string | undefined {
  const others = [...environments.keys()].filter((name) => name !== environment)
  if (others.includes('dev')) return 'dev'
  return !isDevelopment(environment) && environments.get(environment)?.kind === 'remote' ? others[0] : undefined
}

export function externalHint(hub: Pick<Hub, 'environments'>, environment: string): string {
  if (hub.environments.get(environment)?.kind !== 'remote') return hintWith(fillHint())
  const from = otherEnvironment(hub, environment)
  if (from !== undefined)
    return hintWith(`copy the entry from another environment: \`plenum promote --from ${from} --to ${environment}\``)
  return hintWith(`or run ${plenum('import')}`)
}

/**
 * The note for an entry that exists only in Vault because it was created in the web UI. A hosted web UI cannot edit
 * plenum.yaml.
 */
export const NOT_DECLARED = 'created in a UI and not yet declared in plenum.yaml'
export const declareHint = (): string =>
  `run ${plenum('declare')} to add undeclared entries to plenum.yaml (no values are changed)`
