/**
 * The hint that people get when an entry is declared `external: true` and Vault does not have it. plenum.yaml has no
 * value for such an entry, so no plan can make it: the value has to come from whoever has it.
 */
import type { Hub } from './hub.ts'

const hintWith = (promote: readonly string[]): string =>
  [
    'external: plenum.yaml has no value for it',
    ...promote,
    'enter it with `plenum add`, or replace `external: true` with a reference',
    'or import it: `plenum import vault --from-address URL --from-token-file FILE`, `plenum import env-file FILE`',
  ].join('\n')

/** For callers that do not know the hub's environments. */
export const EXTERNAL_HINT: string = hintWith(['if another environment has it, copy it with `plenum promote`'])

/** The environment that a hint suggests copying from. */
export function otherEnvironment({ environments }: Pick<Hub, 'environments'>, environment: string): string | undefined {
  const others = [...environments.keys()].filter((name) => name !== environment)
  return others.includes('dev') ? 'dev' : others[0]
}

export function externalHint(hub: Pick<Hub, 'environments'>, environment: string): string {
  const from = otherEnvironment(hub, environment)
  return hintWith(
    from === undefined
      ? []
      : [`copy it from another environment: \`plenum promote --from ${from} --to ${environment}\``],
  )
}

/** For an entry that a company's web UI has created, which cannot edit the repository. */
export const NOT_DECLARED = 'created in the web UI, not in plenum.yaml yet'
export const DECLARE_HINT = '`plenum declare` adds such entries to plenum.yaml, and changes no value'
