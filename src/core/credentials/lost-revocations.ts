/**
 * Finds and restores recorded revocations that a policy no longer enforces, for example because a writer was killed
 * between its policy write and its repair.
 */
import { shellQuote } from '../../airflow/index.ts'
import { groupBy } from '../../base/collections/groups.ts'
import { describeFailure, type Problem, ProblemsError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { abridged } from '../../base/text/plural.ts'
import { isTimerRole, namePrefix } from '../../hub/index.ts'
import { readPolicy, VaultError } from '../../vault/index.ts'
import { isMarkedPolicy, unlessDenied } from '../apply/index.ts'
import { changePolicies } from '../apply/write-policy.ts'
import { type DenyBlock, isEnforced, readActive, withRecorded } from '../records/active-revocations.ts'
import type { RecordTarget } from '../records/vault-record.ts'
import { type Observer, warn } from '../runtime/observer.ts'
import { liftHint } from './revocation-guards.ts'
import { plenum } from '../../base/findings/command-line.ts'

interface Enforcement {
  /** The revocations that are not enforced, or the damage to the record. */
  readonly problems: readonly (Problem & { readonly of?: string })[]
  /** False if the token may not read the record, or a policy that it names. */
  readonly isChecked: boolean
}

/** Costs one request, plus one for each policy that has a recorded block. @throws {VaultError} */
export async function checkEnforcement(at: RecordTarget): Promise<Enforcement> {
  const active = await readActive(at)
  if (active instanceof VaultError) return { problems: [], isChecked: false }
  if (active instanceof Error) return { problems: describeFailure(active).problems, isChecked: true }
  const { lost, isChecked } = await findLost(at, active.blocks)
  return { problems: problemsOf(lost), isChecked }
}

/** @throws {ProblemsError} if the token may not write a policy that has lost a block */
export async function restoreLostRevocations(at: RecordTarget, observer: Observer): Promise<void> {
  const active = await readActive(at)
  // The plan has already warned about this.
  if (active instanceof Error) return
  const { lost } = await findLost(at, active.blocks)
  const left: DenyBlock[] = []
  for (const [policy, blocks] of groupBy(lost, (one) => one.policy)) {
    const restore = (text: string | undefined) => text && withRecorded(policy, text, active)
    if ((await unlessDenied(() => changePolicies(at, (edit) => edit(policy, restore)))) === 'hidden')
      left.push(...blocks)
    else
      for (const { of } of blocks)
        warn(
          observer,
          `restored the deny rules for ${visible(of)} in policy ${policy}`,
          liftHint(of),
          'revocation-in-force',
        )
  }
  if (left.length > 0) throw new ProblemsError(problemsOf(left))
}

export function warnOfUncheckedRevocations(
  observer: Observer,
  hint = `ask the hub's operator to run ${plenum('apply')}`,
): void {
  warn(observer, 'not allowed to check whether active revocations are enforced', hint, 'apply-left-to-operator')
}

async function findLost({ client, hub, signal }: RecordTarget, blocks: readonly DenyBlock[]) {
  const lost: DenyBlock[] = []
  let isChecked = true
  for (const [policy, recorded] of groupBy(blocks, (one) => one.policy)) {
    // Whoever can write the record must not reach other hubs' policies through an administrator's apply.
    if (!policy.startsWith(namePrefix(hub))) continue
    const text = await unlessDenied(() => readPolicy(client, policy, signal))
    if (text === 'hidden') isChecked = false
    // A deleted policy grants nothing, and gets its blocks back when it is created again.
    else if (text !== undefined && (isMarkedPolicy(hub, text) || isTimerRole(hub, policy)))
      lost.push(...recorded.filter((one) => !isEnforced(one, text)))
  }
  return { lost, isChecked }
}

function problemsOf(lost: readonly DenyBlock[]): Enforcement['problems'] {
  return [...groupBy(lost, ({ of }) => of)].map(([of, blocks]) => {
    const call = `revoke ${shellQuote(visible(of))}`
    const policies = blocks.map(({ policy }) => policy)
    return {
      of,
      code: 'revocation-not-enforced',
      message: `the revocation of ${visible(of)} is NOT enforced: its deny rules are missing from ${abridged(policies, 3)}`,
      hint: `run ${plenum(call)} to restore them. If an older version of Plenum lifted the revocation, run ${plenum(`${call} --lift`)} before the next apply restores it`,
    }
  })
}
