/** Refuses work that would harm a hub whose teams are apart, or on their way there or back. */
import { readLayout, unlessDenied } from '../apply/index.ts'
import {
  copiesLeftOut,
  type Hub,
  type HubAccess,
  withoutCopiesAt,
  withoutDenials,
  withoutRevokedRules,
  withoutSharedSources,
} from '../../hub/index.ts'
import { interruptionOf, type Plan, sameSettings } from '../plan/index.ts'
import { readPolicy, type VaultClient } from '../../vault/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type OperationOptions, warn } from '../runtime/observer.ts'

const WHOLE_HUB = 'whoever runs the hub has to run `plenum apply` once, without --project'

/**
 * Work on a part of the hub does not move entries. In the wrong layout it would not find them, and make them anew.
 * @throws {CommandError | VaultError}
 */
export async function requireLayoutApplied(hub: Hub, client: VaultClient, signal: AbortSignal): Promise<void> {
  const { teams = 'together' } = hub
  const applied = await readLayout(client, hub, signal)
  if (applied !== undefined && applied !== teams)
    throw wholeHubFirst(`plenum.yaml has  teams: ${teams} , and this Vault still has  teams: ${applied}`)
}

/**
 * The policies of a team say with whom it shares, so the plan of one project may not change them.
 * @throws {CommandError | VaultError}
 */
export async function requireSameIsolation(
  hub: Hub,
  access: HubAccess,
  { client, observer, signal }: OperationOptions & { readonly client: VaultClient },
): Promise<void> {
  if (hub.teams === undefined) return
  for (const name of access.policies.keys()) {
    const read = await unlessDenied(() => readPolicy(client, name, signal))
    if (read === 'hidden') continue
    const stored = withoutDenials(read ?? '')
    const rules = withoutCopiesAt(hub, access, copiesLeftOut(stored)).policies.get(name) ?? ''
    const { rest, hasOriginals } = withoutSharedSources(hub, stored)
    const [wanted, there] = hasOriginals ? [withoutSharedSources(hub, rules).rest, rest] : [rules, stored]
    if (![wanted, withoutRevokedRules(wanted)].some((text) => sameSettings({ rules: text }, { rules: there })))
      throw wholeHubFirst(
        `policy ${name} has to change: the project is new, or shares or reads something else than before`,
      )
    if (hasOriginals)
      warn(observer, `policy ${name} opens versions from before an entry was shared`, WHOLE_HUB, 'teams-older-versions')
  }
}

/** @throws {CommandError} */
export function requireNoInterruption(hub: Hub, plan: Plan): void {
  const found = interruptionOf(hub, plan)
  if (found === undefined) return
  throw new CommandError('teams-interruption', found.text, { hint: `${found.hint}\n--at-once does it all the same` })
}

function wholeHubFirst(text: string): CommandError {
  return new CommandError('teams-whole-hub-first', text, { hint: WHOLE_HUB })
}
