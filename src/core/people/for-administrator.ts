/**
 * With `confined: true`, the hub's tokens may not write users, groups or policies. This module reports what Vault's
 * administrator must run instead.
 */
import { CommandError } from '../../base/findings/failure.ts'
import { command } from '../admin/shell.ts'
import { capabilitiesOn } from '../apply/index.ts'
import { grantPolicy, peopleMount, personPolicy } from '../../hub/index.ts'
import type { PeopleVault } from './context.ts'
import { type AccessChange, requestedGrants } from './grants.ts'
import { plenum } from '../../base/findings/command-line.ts'

/**
 * With `confined: true`, throws an error with instructions unless the token has an administrator's permissions. `name`
 * is the person's user name in Vault, or undefined for a group.
 * @throws {CommandError | VaultError}
 */
export async function requireAdministrator(
  { hub, client, signal }: PeopleVault,
  name: string | undefined,
  change: AccessChange | { readonly kind: 'link' },
): Promise<void> {
  const mount = peopleMount(hub)
  const path = name === undefined ? 'identity/group' : `auth/${mount}/users/${name}`
  if ((await capabilitiesOn(client, [path], signal))(path, 'create', 'update') === true) return
  const policies = change.kind === 'link' ? [] : requestedGrants(hub, change).map((grant) => grantPolicy(hub, grant))
  const removal = (person: string): string[] => [
    command('delete', path),
    command('lease', 'revoke', '-prefix', `auth/${mount}/login`),
    command('policy', 'delete', personPolicy(hub, person).name),
  ]
  const hint = [
    "ask Vault's administrator to run the same command with their token in VAULT_TOKEN",
    ...(policies.length === 0
      ? []
      : [
          `or to attach these policies to the existing user or group: ${policies.join(', ')} (${plenum('admin --with-people')} prints them)`,
        ]),
    ...(change.kind === 'remove' && name !== undefined
      ? [
          "or to run these commands, which also log out the hub's other users:",
          ...removal(name).map((line) => `  ${line}`),
        ]
      : []),
  ]
  throw new CommandError(
    'administrator-needed',
    "nothing was changed: with `confined: true`, only Vault's administrator may change who has access",
    {
      hint: hint.join('\n'),
    },
  )
}
