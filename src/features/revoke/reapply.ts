/**
 * Reapplies a revocation after Vault was restored from a backup. Secrets are not rotated, for two reasons. First, the
 * restored passwords no longer match those in the databases and services. Second, the restored Vault may be a test
 * cluster, which must not change production passwords.
 */
import { CommandError } from '../../base/findings/failure.ts'
import { abridged } from '../../base/text/plural.ts'
import { titleOf } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { rolesWithSecretIds } from '../../core/credentials/secret-ids.ts'
import { readInventory } from '../../core/entries/inventory.ts'
import { readReach } from '../../core/incidents/reach.ts'
import { exposureStep, recordExposure } from '../../core/incidents/record-exposure.ts'
import { hostOfShortRole, purposeOfRole } from '../../hub/access/host-roles.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { AccessStep } from '../../core/runtime/steps.ts'
import { namePrefix, vaultNameOf } from '../../hub/index.ts'
import { fieldRevocationSteps } from './logged-field.ts'
import { hostCalled, hostRevocationStep } from './hosts.ts'
import { readHubPolicies } from './policies.ts'
import { blockAccess, blockingStepsOf } from './revoke.ts'
import { readScope, type Scope } from './scope.ts'
import { rememberValues, valuesNotRecorded } from './values.ts'
import { plenum } from '../../base/findings/command-line.ts'

/**
 * Returns the steps that reapply a revocation. `of` says what was revoked, such as `role:ci`. The list is empty if
 * Vault has no entry, project or role with that name.
 * @throws {CommandError | VaultError}
 */
export async function revocationSteps(session: Session, of: string): Promise<AccessStep[]> {
  const ofField = await fieldRevocationSteps(session, of)
  if (ofField !== undefined) return ofField
  const host = await hostCalled(session, of)
  if (host !== undefined) return [await hostRevocationStep(session, host)]
  const scope = await scopeOf(session, of)
  const { observer } = session
  if (scope === undefined) return newcomerSteps(session, of)
  if (scope.reach.length === 0 && scope.denials.every(({ loses }) => loses !== 'everything'))
    warn(
      observer,
      `${of} was revoked and has no value in this backup`,
      `make sure that ${plenum('apply')} does not write the leaked value back to Vault`,
    )
  if (scope.denials.length + scope.reach.length === 0) return []
  const take = async (): Promise<void> => {
    const { notEnded, commands, recordGap } = await blockAccess(session, scope, false)
    if (recordGap !== undefined) warn(observer, recordGap)
    if (commands !== undefined)
      throw new CommandError(
        'administrator-needed',
        `cannot reapply the revocation of ${of}: this token is not allowed to write policies`,
        {
          hint: "run this command with a Vault administrator's token",
        },
      )
    if (notEnded.length > 0)
      throw new CommandError('revocation-denied', `this token is not allowed to revoke ${notEnded.join(', ')}`)
    if (!(await rememberValues(session, scope))) warn(observer, valuesNotRecorded())
    for (const gap of scope.gaps) warn(observer, gap)
    if (scope.reach.length > 0 && scope.ending === undefined)
      warn(
        observer,
        `restoring the backup reverted these entries to their values from before ${of} was revoked: ${abridged(scope.reach.map(titleOf), 8)}`,
        `replace these values before you lift the revocation; ${plenum('revoke NAME')} lists them all and rotates the ones that have a rotation rule`,
      )
  }
  return [{ says: [`revoke ${of}`, ...blockingStepsOf(session, scope)], take }]
}

/** A host or person who came after the backup knew its values too. Their roles are lost, so every possible one counts. */
async function newcomerSteps(session: Session, name: string): Promise<AccessStep[]> {
  const login = hostOfShortRole(name.replace(/^role:/, ''))
  if (login === undefined && !name.startsWith('person:')) return []
  const of = login === undefined ? name : `host:${login.host}`
  const roles = rolesWithSecretIds(session)
    .filter(({ short }) => login !== undefined && purposeOfRole(short) === login.purpose)
    .map((one) => one.name)
  const take = async (): Promise<void> => {
    const couldRead = await readReach(session, roles)
    const reach = (await readInventory(session)).filter((one) => login === undefined || couldRead(one))
    await recordExposure(session, { of, roles, reach, machines: [], suspects: [], mayHaveShares: false })
  }
  return [{ says: [exposureStep(of)], take }]
}

async function scopeOf(session: Session, of: string): Promise<Scope | undefined> {
  try {
    return await readScope(session, of)
  } catch (error) {
    if (!(error instanceof CommandError) || error.code !== 'revocation-unknown') throw error
  }
  const name = of.slice(of.indexOf(':') + 1)
  const left = [...(await readHubPolicies(session)).keys()].find((policy) =>
    of.startsWith('role:')
      ? policy === `${namePrefix(session.hub)}${name}`
      : of.startsWith('project:') && policy === `${namePrefix(session.hub)}project-${vaultNameOf(session.hub, name)}`,
  )
  if (left === undefined) return undefined
  throw new CommandError('revocation-unknown', `Vault has policy ${left}, which plenum.yaml no longer declares`, {
    hint: `run ${plenum('apply')} to delete the policy`,
  })
}
