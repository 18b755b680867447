/** The commands with which Vault's administrator finishes or lifts a revocation that a confined token began. Pure. */
import { shellQuote } from '../../airflow/index.ts'
import {
  command,
  hereDocument,
  requireUnchanged,
  revokeTokens,
  rolePath,
  script,
  writePolicy,
} from '../../core/admin/shell.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { denialsIn, pendingRevocationsPath, withDenial, withoutDenials } from '../../hub/index.ts'
import type { Policies } from './policies.ts'
import type { PolicyDenial, Scope } from './scope.ts'

/** Whether the policy has this denial already, and the administrator's commands have run to their end. */
export function isInPlace({ of, policies }: Scope, { policy, patterns }: PolicyDenial): boolean {
  const text = policies.get(policy) ?? ''
  const earlier = denialsIn(text).find((one) => one.of === of)
  return earlier?.safeAt !== undefined && withDenial(text, earlier, patterns) === withDenial(text, earlier, [])
}

export interface Begun {
  /** Unix ms, by Vault's clock. */
  readonly at: number
  readonly pendingId: string
}

/** A lift restores the policy's text, so only the record shows that a script is out of date. */
function requirePending({ hub }: OpenHub, id: string): string {
  const path = `${hub.vault.mount}/data/${pendingRevocationsPath(hub)}`
  return [
    '# Stop if this revocation was finished, withdrawn or lifted since this was printed.',
    `pending=$(${command('read', '-format=json', path)}) ||`,
    `  stop ${shellQuote(`Nothing was changed: this token has to read ${path}.`)}`,
    `case $pending in *${shellQuote(`"${id}"`)}*) ;; *) stop 'Nothing was changed: this revocation is no longer pending.' ;; esac`,
  ].join('\n')
}

const HALFWAY =
  'trap \'[ $? = 0 ] || echo "STOPPED HALFWAY: the revocation is not complete. Have plenum revoke run again at once, and run the new script." >&2\' EXIT'

/** Takes the place of a script that was refused, so that a redirected file does not run as if it had worked. */
export const NO_SCRIPT = "echo 'This is not a script: plenum revoke failed, and printed the reason.' >&2; exit 1"

/** Stands for the time that the script computes. */
const SAFE_AT = -1

/**
 * The steps of `close`, in its order. `lingersMs` counts from when the script runs, because a stolen token can issue secret
 * IDs until then.
 */
export function revocationScript(open: OpenHub, scope: Scope, { at, pendingId }: Begun, lingersMs: number): string {
  const { of, denials, logins, policies } = scope
  const textOf = (policy: string): string => policies.get(policy) ?? ''
  const denied = ({ policy, patterns, loses }: PolicyDenial, safeAt: number | undefined): string => {
    const earlier = denialsIn(textOf(policy)).find((one) => one.of === of)
    return withDenial(textOf(policy), { of, isWhole: loses === 'everything', at: earlier?.at ?? at, safeAt }, patterns)
  }
  const whole = denials.filter(({ loses }) => loses === 'everything')
  const safeAt = lingersMs === 0 ? '0' : `$(($(date +%s) * 1000 + ${lingersMs}))`
  return script(open, [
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

/** `vault list` fails for an empty list too. The next `plenum revoke` destroys any secret ID that was missed. */
function endAppRole(role: string): string {
  return [
    '# A new role ID, and no secret ID.',
    'role_id=$(vault write -field=random_bytes sys/tools/random/16 format=hex)',
    `${command('write', `${role}/role-id`)} role_id="$role_id"`,
    `for accessor in $(${command('list', '-format=yaml', `${role}/secret-id`)} | sed -n 's/^- //p'); do`,
    `  ${command('write', `${role}/secret-id-accessor/destroy`)} secret_id_accessor="$accessor"`,
    'done',
  ].join('\n')
}

/** `signingIn` are the policies of roles that could go on signing in through their platform. */
export function liftScript(open: OpenHub, of: string, denying: Policies, signingIn: readonly string[]): string {
  return script(open, [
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
