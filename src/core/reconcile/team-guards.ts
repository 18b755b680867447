/**
 * Protects team isolation. Rejects operations that would damage a hub whose teams are isolated, or a hub that is
 * migrating to or from team isolation.
 */
import { readLayout, unlessDenied } from '../apply/index.ts'
import { excludedCopies, type Hub, type HubAccess, withoutCopiesAt, withoutDenials } from '../../hub/index.ts'
import { interruptionOf, type Plan, sameSettings } from '../plan/index.ts'
import { readPolicy, type VaultClient } from '../../vault/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import type { OperationOptions } from '../runtime/observer.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { needsUpgrade } from '../runtime/environment-record.ts'
import { upgradeNeeded } from '../../base/findings/upgrade-needed.ts'
import { plenum } from '../../base/findings/command-line.ts'

const wholeHub = (): string => `ask the hub's operator to run ${plenum('apply')} once, without --project`

/**
 * Throws if the `teams` setting in plenum.yaml has not been applied to Vault yet. Only an apply of the whole hub moves
 * entries to their new paths. A partial run would find nothing at those paths and create the entries again.
 * @throws {CommandError | VaultError}
 */
export async function requireLayoutApplied(
  hub: Hub,
  client: VaultClient,
  signal: AbortSignal,
  hint?: string,
): Promise<void> {
  const { teams = 'together' } = hub
  const applied = await readLayout(client, hub, signal)
  if (applied !== undefined && applied !== teams)
    throw wholeHubFirst(`plenum.yaml has \`teams: ${teams}\`, but Vault still uses \`teams: ${applied}\``, hint)
}

/**
 * Throws if a single-project plan would change a team's policies. The policies define what the team shares, so only an
 * apply of the whole hub may change them.
 * @throws {CommandError | VaultError}
 */
export async function requireSameIsolation(
  { hub, target }: OpenHub,
  access: HubAccess,
  { client, signal }: OperationOptions & { readonly client: VaultClient },
): Promise<void> {
  if (hub.teams === undefined) return
  for (const name of access.policies.keys()) {
    const read = await unlessDenied(() => readPolicy(client, name, signal))
    if (read === 'hidden') continue
    const stored = withoutDenials(read ?? '')
    const rules = withoutCopiesAt(hub, access, excludedCopies(stored)).policies.get(name) ?? ''
    if (sameSettings({ rules }, { rules: stored })) continue
    if (read !== undefined && (await needsUpgrade({ hub, target, client, signal })) !== false)
      throw upgradeNeeded(`policy ${name}`)
    throw wholeHubFirst(
      `policy ${name} must be updated: the project is new, or the entries that it shares or reads have changed`,
    )
  }
}

/** @throws {CommandError} */
export function requireNoInterruption(hub: Hub, plan: Plan): void {
  const found = interruptionOf(hub, plan)
  if (found === undefined) return
  throw new CommandError('teams-interruption', found.text, {
    hint: `${found.hint}\nto apply the change anyway, pass --at-once`,
  })
}

function wholeHubFirst(text: string, hint: string = wholeHub()): CommandError {
  return new CommandError('teams-whole-hub-first', text, { hint })
}
