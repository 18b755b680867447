/** Records what a removed user could read, because they may still know it. */
import { type Entry, isLive } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { readInventory } from '../../core/entries/inventory.ts'
import { readReach } from '../../core/incidents/reach.ts'
import { exposureStep, recordThenEnd } from '../../core/incidents/record-exposure.ts'
import { ifDenied } from '../../core/health/denied.ts'
import { readExternalUsers } from '../../core/people/external.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { AccessStep } from '../../core/runtime/steps.ts'
import { hasDenial, peopleMount, personPolicy } from '../../hub/index.ts'
import { readPolicy, readUserPolicies } from '../../vault/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

/** @throws {CommandError | VaultError} */
export async function withExposure(at: Session, name: string, removal: readonly AccessStep[]): Promise<AccessStep[]> {
  const { hub, client, observer, signal } = at
  const of = `person:${name}`
  const says = removal.flatMap((step) => step.says)
  // A revocation, and the removal of an administrator, make that record themselves.
  if (says.includes(exposureStep(of)) || hasDenial(await readPolicy(client, personPolicy(hub, name).name, signal)))
    return [...removal]
  const reach = await readableBy(at, name).catch(ifDenied)
  if (reach === undefined) warn(observer, `${plenum('status')} will not list the secrets that ${name} could read`)
  if (reach === undefined || reach.length === 0) return [...removal]
  const loss = { of, roles: [], reach, machines: [], suspects: [], mayHaveShares: false }
  const remove = async (): Promise<void> => {
    for (const step of removal) if (step.says.length > 0) await step.take()
  }
  return [{ says: [...says, exposureStep(of)], take: () => recordThenEnd(at, loss, remove) }]
}

async function readableBy(at: Session, name: string): Promise<Entry[]> {
  const own = await readUserPolicies(at.client, { mount: peopleMount(at.hub), name }, at.signal)
  const { holders } = await readExternalUsers(at, name)
  const couldRead = await readReach(at, [...(own ?? []), ...holders.flatMap(({ policies }) => policies)])
  return (await readInventory(at)).filter((one) => isLive(one.stored) && couldRead(one))
}
