/** Chooses the login for the checks that a hub's roles cannot do. `verify` also runs without one. */
import { CommandError } from '../../base/findings/failure.ts'
import { checkEnforcement } from '../../core/credentials/lost-revocations.ts'
import type { Session } from '../../core/entries/find.ts'
import { checkEnvironment } from '../../core/runtime/check-environment.ts'
import { type ConnectOptions, tokensFor } from '../../core/runtime/connect.ts'
import { openClient } from '../../core/runtime/endpoint.ts'
import { accessOf, roleOf } from '../../hub/index.ts'
import { type VaultClient, VaultError } from '../../vault/index.ts'

/** A client that has logged in, or the reason why there is none. */
export type UserLogin = VaultClient | CommandError | VaultError

/**
 * Prefers the user's login. If that may not read the record of revocations, tries the `ci` credentials on this machine.
 * Each login is attempted once.
 * @throws {CommandError} if the Vault belongs to another environment
 */
export async function withUserLogin<T>(anonymous: Session, work: (user: UserLogin) => Promise<T>): Promise<T> {
  const { hub, target, endpoint } = anonymous
  const opened: VaultClient[] = []
  const logIn = async (as: ConnectOptions['as']): Promise<{ user: UserLogin; seesRevocations: boolean }> => {
    try {
      const tokens = tokensFor(anonymous, { as, endpoint })
      const client = openClient(endpoint, tokens)
      opened.push(client)
      await tokens.token(client)
      await checkEnvironment({ ...anonymous, client }, 'read')
      return { user: client, seesRevocations: (await checkEnforcement({ ...anonymous, client })).isChecked }
    } catch (error) {
      const isUnusable =
        error instanceof VaultError ||
        (error instanceof CommandError && !['environment-mismatch', 'folders-taken'].includes(error.code))
      if (!isUnusable) throw error
      return { user: error, seesRevocations: false }
    }
  }
  try {
    const own = await logIn('operator')
    const ci = own.seesRevocations ? undefined : await logIn(roleOf(accessOf(hub, target), { kind: 'ci' }))
    return await work(ci === undefined || ci.user instanceof Error ? own.user : ci.user)
  } finally {
    await Promise.all(opened.map((client) => client.close()))
  }
}
