/**
 * Hints for an entry that is declared `external: true` but is missing from Vault. `plenum apply` cannot create such an
 * entry because plenum.yaml has no value for it, so a user must supply the value.
 */
import { shellQuote } from '../airflow/index.ts'
import type { DeclaredEntry, Hub, Shape } from './hub.ts'
import { fieldList } from './shape-comment.ts'

const PROMOTE = 'if another environment has the entry, copy it with `plenum promote`'

const hintWith = (promote: readonly string[]): string =>
  [
    'the entry is declared with `external: true`, so plenum.yaml has no value for it',
    ...promote,
    'enter the value with `plenum add`, or replace `external: true` with a reference such as { env: NAME }',
    'or import it: `plenum import vault --from-address URL --from-token-file FILE`, `plenum import env-file FILE`',
  ].join('\n')

/**
 * The hint for an `external` entry that is missing from Vault. Use this generic form when the names of the hub's
 * environments are not available.
 */
export const EXTERNAL_HINT: string = hintWith([PROMOTE])

/** Returns a text such as `postgres: host, login, password`. */
export function describeShape({ type, fields }: Shape): string {
  return [type ?? '', fieldList(fields)].filter((part) => part !== '').join(': ')
}

/** The hint for a missing entry whose shape is recorded. */
export function addHint({ kind, id, shape }: Pick<DeclaredEntry, 'kind' | 'id' | 'shape'>): string | undefined {
  if (shape === undefined) return undefined
  const command = `plenum add ${kind} ${shellQuote(id)}`
  return [
    `run \`${command}\` to enter its values (${describeShape(shape)})`,
    `in a script: \`${command} --yes --from-file FILE\`, with ${kind === 'secret' ? 'a JSON object' : 'a URI or JSON'} in FILE`,
    PROMOTE,
  ].join('\n')
}

/** Returns the environment that a hint should suggest copying from, preferring `dev`. */
export function otherEnvironment({ environments }: Pick<Hub, 'environments'>, environment: string): string | undefined {
  const others = [...environments.keys()].filter((name) => name !== environment)
  return others.includes('dev') ? 'dev' : others[0]
}

export function externalHint(hub: Pick<Hub, 'environments'>, environment: string): string {
  const from = otherEnvironment(hub, environment)
  return hintWith(
    from === undefined
      ? []
      : [`copy the entry from another environment: \`plenum promote --from ${from} --to ${environment}\``],
  )
}

/**
 * The note for an entry that exists only in Vault because it was created in the web UI. A hosted web UI cannot edit
 * plenum.yaml.
 */
export const NOT_DECLARED = 'created in the web UI and not yet declared in plenum.yaml'
export const DECLARE_HINT = 'run `plenum declare` to add undeclared entries to plenum.yaml (no values are changed)'
