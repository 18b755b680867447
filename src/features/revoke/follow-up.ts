/** `plenum revoke --rotate` and `--accept`, which deal with what a revoked host or person may still have. */
import { CommandError } from '../../base/findings/failure.ts'
import { isLive } from '../../core/entries/entry.ts'
import { inChangeSession, type Session } from '../../core/entries/find.ts'
import { surveyEntries } from '../../core/entries/inventory.ts'
import { closeExposure, type Exposure, listOpenExposures, readExposure } from '../../core/incidents/exposure.ts'
import { type NextStep, nextSteps } from '../../core/incidents/next-steps.ts'
import { findRemaining, type Remaining } from '../../core/incidents/remaining.ts'
import { warn } from '../../core/runtime/observer.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import { type AccessChanged, type AccessOptions, executeAccessSteps } from '../../core/runtime/steps.ts'
import { serverTime } from '../../vault/index.ts'
import { type Replacement, replaceValues, rotationStep } from './replace.ts'
import { isCalled, requireUnambiguous } from './subject.ts'
import { plenum } from '../../base/findings/command-line.ts'

export type FollowUpOptions = Omit<AccessOptions, 'url'> & PreviewOptions

export interface FollowedUp extends AccessChanged {
  readonly of: string
  readonly reach: readonly Replacement[]
  readonly remaining: readonly NextStep[]
}

async function exposureCalled(session: Session, name: string): Promise<Exposure> {
  const all = await listOpenExposures(session)
  const found = all.filter(({ of }) => isCalled(session, of, name.toLowerCase()))
  requireUnambiguous(found.map(({ of }) => of))
  if (found[0] !== undefined) return found[0]
  throw new CommandError(
    'revocation-unknown',
    'no secrets are recorded as exposed to a host or person with this name',
    {
      hint: `run ${plenum('revoke NAME')} first. Recorded incidents: ${all.map(({ of }) => of).join(', ') || 'none'}`,
    },
  )
}

async function readRemaining(session: Session, exposure: Exposure): Promise<Remaining> {
  const { entries, stored } = await surveyEntries(session)
  return findRemaining(session, exposure, {
    live: entries.filter((one) => isLive(one.stored)),
    stored,
    values: new Map(),
  })
}

export async function stepsLeft(session: Session, of: string): Promise<NextStep[]> {
  const exposure = await readExposure(session, of)
  return exposure === undefined ? [] : nextSteps(session, await readRemaining(session, exposure))
}

/** Rotates the entries that are still exposed, with no grace period. @throws {CommandError | VaultError} */
export async function rotateExposed(hub: OpenHub, name: string, options: FollowUpOptions): Promise<FollowedUp> {
  const { of, exposed, changed } = await inChangeSession(hub, options, async (session) => {
    const { of, entries, tokens } = await readRemaining(session, await exposureCalled(session, name))
    if (tokens.length > 0) warn(session.observer, `${of} can still read new values, so you must rotate again later`)
    // A rotation would not replace a field that its rule does not cover.
    const exposed = entries.flatMap(({ entry, needs }) => (needs === 'set' && entry.declared?.rotate ? [] : entry))
    // Each rotation opens a session of its own, so this only asks.
    const step = { says: rotationStep(exposed), take: async () => undefined }
    return { of, exposed, changed: await executeAccessSteps(session, [step], options) }
  })
  const isDrill = changed.outcome === 'declined'
  const reach = await replaceValues(hub, exposed, { ...options, isDrill, revokedProject: undefined })
  return { ...changed, of, reach, remaining: await inChangeSession(hub, options, (session) => stepsLeft(session, of)) }
}

/** Closes the record, so that `status` no longer fails because of it. @throws {CommandError | VaultError} */
export async function acceptExposure(
  session: Session,
  exposure: Exposure,
  options: FollowUpOptions,
): Promise<FollowedUp> {
  const { of } = exposure
  const risks = nextSteps(session, await readRemaining(session, exposure))
  const says = [...risks.map(({ message }) => `ACCEPT THE RISK that ${message}`), `stop checking what ${of} could read`]
  const take = async () => closeExposure(session, exposure, await serverTime(session.client, session.signal))
  return { ...(await executeAccessSteps(session, [{ says, take }], options)), of, reach: [], remaining: [] }
}
