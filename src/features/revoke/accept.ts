/** `plenum revoke --accept`: withdraws a false alarm, or accepts the risk of what a revoked host or person could read. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { liftHint } from '../../core/credentials/revocation-guards.ts'
import { inChangeSession, type Session, envVarNamed } from '../../core/entries/find.ts'
import { readInventory } from '../../core/entries/inventory.ts'
import { listOpenExposures } from '../../core/incidents/exposure.ts'
import {
  fieldAddress,
  forgetRevoked,
  readRevokedRecords,
  type RevokedRecords,
  RevokedValues,
} from '../../core/replaced/index.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { type AccessStep, executeAccessSteps } from '../../core/runtime/steps.ts'
import { revokedPath } from '../../hub/index.ts'
import { acceptExposure, type FollowedUp, type FollowUpOptions } from './follow-up.ts'
import { blocksOf, readHubPolicies } from './policies.ts'
import { isCalled, requireUnambiguous } from './subject.ts'
import { markRevoked, revokedFieldsOf } from './values.ts'

/** What a user can name, and the addresses under which its values were revoked. */
interface Named {
  readonly of: string
  readonly addresses: readonly string[]
}

/** @throws {CommandError | VaultError} */
export function acceptRisk(hub: OpenHub, name: string, options: FollowUpOptions): Promise<FollowedUp> {
  return inChangeSession(hub, options, async (session) => {
    const exposures = (await listOpenExposures(session)).filter(({ of }) => isCalled(session, of, name.toLowerCase()))
    const records = await readRevokedRecords(session)
    const values = revokedValuesCalled(session, records.reveal(), name)
    requireUnambiguous([...exposures, ...values].map(({ of }) => of))
    if (exposures[0] !== undefined) return acceptExposure(session, exposures[0], options)
    if (values[0] === undefined)
      throw new CommandError(
        'revocation-unknown',
        'no revoked values or exposed secrets are recorded under this name',
        {
          hint: 'specify the project, entry, environment variable, host or person that was revoked',
        },
      )
    const { of } = values[0]
    const changed = await executeAccessSteps(session, [await withdrawal(session, records, values[0])], options)
    return { ...changed, of, reach: [], remaining: [] }
  })
}

/** Allows only the values that are still in use, if there are any, because an earlier one may really have leaked. */
async function withdrawal(session: Session, records: RevokedRecords, { of, addresses }: Named): Promise<AccessStep> {
  const recorded = [...records.reveal().values()].flatMap((record) =>
    addresses.flatMap((one) => record.entries[one] ?? []),
  )
  const entries = (await readInventory(session)).filter(({ kind, id, project }) =>
    [`${kind}:${id}`, `project:${project}`].includes(of),
  )
  const revoked = new RevokedValues(session)
  const found = await mapBounded(entries, session.client.pace, (entry) => revokedFieldsOf(session, revoked, entry))
  const inUse = new Set(found.flat().map(({ digest }) => digest)).intersection(new Set(recorded))
  const isDenied = blocksOf(await readHubPolicies(session)).some((one) => one.of === of)
  return {
    says: [
      inUse.size > 0
        ? `ACCEPT THE RISK of keeping the revoked values that ${of} has now`
        : `ACCEPT THE RISK of using EVERY value of ${of} that was ever revoked`,
      ...(isDenied ? [`keep access blocked: ${liftHint(of)}`] : []),
    ],
    async take() {
      // The marks go first, because a repeated command finds the name through the digests.
      for (const [index, entry] of entries.entries())
        if (inUse.size === 0 || found[index]?.length) await markRevoked(session, entry, false)
      await forgetRevoked(session, addresses, inUse.size > 0 ? inUse : new Set(recorded))
    },
  }
}

/** Searches the records rather than the entries, because a value stays revoked after its entry is renamed or removed. */
function revokedValuesCalled(session: Session, records: ReturnType<RevokedRecords['reveal']>, name: string): Named[] {
  const { hub } = session
  const addressesAt = (path: string): string[] => Object.keys(records.get(path)?.entries ?? {})
  const ofProjects = hub.projects.map(({ name: project }) => ({
    of: `project:${project}`,
    addresses: (['connection', 'secret'] as const).flatMap((kind) => addressesAt(revokedPath(hub, { kind, project }))),
  }))
  const all = [...records.keys()].flatMap(addressesAt)
  // A service secret's name also stands for its fields.
  const secrets = all.flatMap((one) => /^secret:[^#]+/.exec(one)?.[0] ?? [])
  const single = [...new Set([...all, ...secrets])].map((of) => ({
    of,
    addresses: [of, ...all.filter((one) => secrets.includes(of) && one.startsWith(`${of}#`))],
  }))
  const found = [...ofProjects, ...single].filter((one) => one.addresses.length > 0 && isCalled(session, one.of, name))
  const variable = found.length > 0 ? undefined : envVarNamed(hub, name)
  return variable === undefined ? found : single.filter(({ of }) => of === fieldAddress(variable.entry, variable.field))
}
