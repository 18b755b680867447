/** Ends the secret IDs of a person who is revoked or removed, and records what else they may have. */
import { lockoutRisk } from '../credentials/locked-roles.ts'
import type { Entry } from '../entries/entry.ts'
import type { Session } from '../entries/find.ts'
import { holdersIn, KEY_SET } from '../records/key-set.ts'
import { readRecord } from '../records/vault-record.ts'
import type { AccessStep } from '../runtime/steps.ts'
import { readExposure } from './exposure.ts'
import { heldBy, type HeldSecretId, listAllSecretIds, type Person } from './held-secret-ids.ts'
import { readReach } from './reach.ts'
import { exposureStep, recordThenEnd } from './record-exposure.ts'
import { describeRetirement, retire } from './retirement.ts'

interface Leaver extends Person {
  /** False if an earlier command has already ended the person's login. */
  readonly hadAccess: boolean
  readonly entries: readonly Entry[]
  readonly couldRead: (entry: Entry) => boolean
  readonly auditLogs?: readonly string[] | undefined
}

export interface PersonEnding extends AccessStep {
  readonly ended: readonly HeldSecretId[]
  /** The secret IDs that stay valid, because nothing links them to the person. */
  readonly suspects: readonly HeldSecretId[]
  /** What the person could read, with their own login or a secret ID. */
  readonly reach: readonly Entry[]
}

/** Take the step after the person's login has ended. @throws {CommandError | VaultError} */
export async function planPersonEnding(session: Session, person: Leaver): Promise<PersonEnding> {
  const { of } = person
  const earlier = person.hadAccess ? undefined : await readExposure(session, of)
  const find = async () => {
    const all = await listAllSecretIds(session)
    // Vault reports its time in whole seconds.
    const held = heldBy(person, all).filter(({ createdAt }) => createdAt < (earlier?.at ?? Infinity) + 1000)
    const ended = held.filter(({ why }) => why !== 'unknown')
    const roles = ended.map(({ name }) => name)
    const asRole = await readReach(session, roles)
    const reach = person.entries.filter((one) => person.couldRead(one) || asRole(one))
    return { all, ended, roles, reach, suspects: held.filter(({ why }) => why === 'unknown') }
  }
  const planned = await find()
  const isNew = earlier === undefined || planned.ended.length > 0
  const take = async (): Promise<void> => {
    if (!isNew) return
    // List them again, now that the person can issue no more.
    const { ended, roles, reach, suspects } = await find()
    const accessors = suspects.map(({ accessor }) => accessor)
    const machines = [...new Set(ended.flatMap(({ machine }) => machine?.toLowerCase() ?? []))]
    const { isAdministrator: mayHaveShares } = person
    const holders = mayHaveShares ? holdersIn((await readRecord(KEY_SET, session)).content) : undefined
    const loss = { of, roles, reach, machines, suspects: accessors, mayHaveShares, holders }
    await recordThenEnd(session, loss, () => retire(session, ended))
  }
  const says = [
    ...(await describeRetirement(session, planned.ended, planned.all, person.auditLogs)),
    ...(await lockoutRisk(session, planned.roles)),
    ...(isNew ? [exposureStep(of)] : []),
  ]
  return { ...planned, says, take }
}
