/**
 * Generates the scripts that a Vault administrator runs to finish or lift a revocation. The scripts are needed when the
 * operator's token is not allowed to write policies. Pure.
 */
import { shellQuote } from '../../airflow/index.ts'
import {
  command,
  hereDocument,
  policyScript,
  requireUnchanged,
  revokeTokens,
  rolePath,
  writePolicy,
} from '../../core/admin/shell.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { denialsIn, pendingRevocationsPath, withDenial, withoutDenials } from '../../hub/index.ts'
import type { Policies } from './policies.ts'
import type { PolicyDenial, Scope } from './scope.ts'

/**
 * Whether the Vault administrator has already run the revocation script to completion for this policy, so that the
 * policy has all the deny rules.
 */
export function isInPlace({ of, policies }: Scope, { policy, patterns }: PolicyDenial): boolean {
  const text = policies.get(policy) ?? ''
  const earlier = denialsIn(text).find((one) => one.of === of)
  return earlier?.safeAt !== undefined && withDenial(text, earlier, patterns) === withDenial(text, earlier, [])
}

export interface RevocationStart {
  /** When the revocation began, in Unix ms by Vault's clock. */
  readonly at: number
  readonly pendingId: string
}

/**
 * Returns shell code that stops the script unless Vault still lists the revocation as pending. The policy text cannot
 * show that the script is outdated, because it is the same before a revocation and after the revocation is lifted.
 */
function requirePending({ hub }: OpenHub, id: string): string {
  const path = `${hub.vault.mount}/data/${pendingRevocationsPath(hub)}`
  return [
    '# Stop if this revocation has been finished, withdrawn or lifted since this script was generated.',
    `pending=$(${command('read', '-format=json', path)}) ||`,
    `  stop ${shellQuote(`Nothing was changed: this token must be able to read ${path}.`)}`,
    `case $pending in *${shellQuote(`"${id}"`)}*) ;; *) stop 'Nothing was changed: this revocation is no longer pending.' ;; esac`,
  ].join('\n')
}

const HALFWAY =
  'trap \'[ $? = 0 ] || echo "STOPPED HALFWAY: the revocation is not complete. Ask the operator to run plenum revoke again immediately, then run the new script." >&2\' EXIT'

/**
 * Printed in place of the administrator's script when `plenum revoke` fails. A user who redirected the output to a file
 * then gets a script that fails, instead of an empty script that succeeds.
 */
export const NO_SCRIPT = "echo 'This is not a script: plenum revoke failed, and printed the reason.' >&2; exit 1"

/**
 * A placeholder for `safeAt`, the time after which the revocation can safely be lifted. The script computes the real
 * time when it runs.
 */
const SAFE_AT = -1

/**
 * Returns a script that performs the same steps as `blockAccess`, in the same order. `lingersMs` is how long batch
 * tokens can remain valid, counted from when the script runs. Until then, an attacker can use a stolen token to issue
 * secret IDs and get new batch tokens.
 */
export function revocationScript(
  open: OpenHub,
  scope: Scope,
  { at, pendingId }: RevocationStart,
  lingersMs: number,
): string {
  const { of, denials, logins, policies } = scope
  const textOf = (policy: string): string => policies.get(policy) ?? ''
  const denied = ({ policy, patterns, loses }: PolicyDenial, safeAt: number | undefined): string => {
    const earlier = denialsIn(textOf(policy)).find((one) => one.of === of)
    return withDenial(textOf(policy), { of, isWhole: loses === 'everything', at: earlier?.at ?? at, safeAt }, patterns)
  }
  const whole = denials.filter(({ loses }) => loses === 'everything')
  const safeAt = lingersMs === 0 ? '0' : `$(($(date +%s) * 1000 + ${lingersMs}))`
  return policyScript(open, [
    requirePending(open, pendingId),
    requireUnchanged(denials.map(({ policy }) => [policy, textOf(policy)])),
    HALFWAY,
    ...denials.map((one) => writePolicy(one.policy, denied(one, whole.includes(one) ? undefined : 0))),
    ...logins.flatMap((login) => (login.kind === 'approle' ? endAppRole(rolePath(login)) : [])),
    ...(logins.length === 0
      ? []
      : [
          revokeTokens(
            'policies',
            logins.map(({ policy }) => [policy]),
          ),
        ]),
    ...(whole.length === 0 ? [] : [`# Record when the last batch token expires.\nsafe_at=${safeAt}`]),
    ...whole.map((one) =>
      hereDocument(
        `sed 's/"safeAt":${SAFE_AT}}$/"safeAt":'"$safe_at}/" << | ${command('policy', 'write', one.policy, '-')}`,
        denied(one, SAFE_AT),
      ),
    ),
  ])
}

/**
 * Returns shell code that replaces an AppRole's role ID and destroys its secret IDs. A failure of `vault list` is
 * ignored, because that command fails even when the list is merely empty. The next `plenum revoke` destroys any secret
 * ID that was missed.
 */
function endAppRole(role: string): string {
  return [
    '# Replace the role ID and destroy all secret IDs.',
    'role_id=$(vault write -field=random_bytes sys/tools/random/16 format=hex)',
    `${command('write', `${role}/role-id`)} role_id="$role_id"`,
    `for accessor in $(${command('list', '-format=yaml', `${role}/secret-id`)} | sed -n 's/^- //p'); do`,
    `  ${command('write', `${role}/secret-id-accessor/destroy`)} secret_id_accessor="$accessor"`,
    'done',
  ].join('\n')
}

/**
 * Returns the script that lifts a revocation. `signingIn` lists the policies of roles that log in with a platform
 * identity, such as a Kubernetes service account. A revocation does not stop those roles from getting new tokens, so
 * the script revokes their tokens first.
 */
export function liftScript(open: OpenHub, of: string, denying: Policies, signingIn: readonly string[]): string {
  return policyScript(open, [
    requireUnchanged([...denying]),
    ...(signingIn.length === 0
      ? []
      : [
          revokeTokens(
            'policies',
            signingIn.map((policy) => [policy]),
          ),
        ]),
    ...[...denying].map(([policy, text]) => writePolicy(policy, withoutDenials(text, of))),
  ])
}
