/** Renders the administrator's changes as a script of `vault` commands. Pure. */
import { shellQuote } from '../../airflow/index.ts'
import { command, policyScript, requireUnchanged, rolePath, writeJson, writePolicy } from '../../core/admin/shell.ts'
import { AUTH_DESCRIPTION, maxLeaseTtlOf, MOUNT_DESCRIPTION } from '../../core/apply/index.ts'
import { backupRole } from '../../core/backups/policy.ts'
import { timerRoles } from '../../core/credentials/timer-roles.ts'
import { type DesiredSettings, idOf } from '../../core/plan/index.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { accessOf, namePrefix, operatorName, parseRoleLocation } from '../../hub/index.ts'
import { backupNotice } from './backup-notice.ts'
import { type AdminSetup, rulesOf } from './setup.ts'
import { requireUnusedFolders } from './shared-folders.ts'
import { plenum } from '../../base/findings/command-line.ts'

/**
 * Returns the setup script, which is safe to rerun if interrupted.
 *
 * The script updates the `operator` policy last. `plenum plan` finds the hub's other policies through that policy, so
 * after an interruption it can still find those that were not deleted yet.
 */
export function vaultCommands(open: OpenHub, { wanted, stored, changes }: AdminSetup): string {
  const { hub } = open
  const actionOf = new Map(changes.map(({ address, action }) => [address, action]))
  const written = wanted.filter(({ address }) => actionOf.has(address))
  const deleted = stored.filter(({ address }) => actionOf.get(address) === 'delete')
  const ofKind = <T extends DesiredSettings>(all: readonly T[], kind: T['kind']) =>
    all.filter((one) => one.kind === kind)
  const operator = operatorName(hub)
  const last = [`${namePrefix(hub)}ci`, operator]
  const policies = ofKind(written, 'policy').map((one) => [idOf(one.address), rulesOf(one)] as const)
  const seen = new Map(ofKind(stored, 'policy').map((one) => [idOf(one.address), rulesOf(one)]))
  const gone = ofKind(deleted, 'policy').map((one) => [idOf(one.address), rulesOf(one)] as const)
  const again = `Nothing was changed: this hub is already set up. Ask its operator to run ${plenum('admin')} with their token.`
  // The `operator` policy allows issuing credentials for the roles of scheduled jobs, by name. So the script must check
  // that no other hub has roles with those names.
  const timers = timerRoles(open).flatMap(({ name, policy }) =>
    actionOf.has(`policy:${operator}`) && !actionOf.has(`policy:${name}`) ? [[name, policy] as const] : [],
  )
  const methods = ofKind(written, 'auth')
  return policyScript(open, [
    [
      requireUnchanged([...policies, ...gone, ...timers].map(([name, text]) => [name, seen.get(name) ?? text])),
      ...(actionOf.get(`policy:${operator}`) === 'create' ? [`! exists ${operator} || stop ${shellQuote(again)}`] : []),
    ].join('\n'),
    ...(actionOf.get(`policy:${operator}`) === 'create' ? [requireUnusedFolders(hub)] : []),
    ...methods.filter(({ isForeign }) => isForeign).map(requireMethod),
    ...ofKind(written, 'mount').map(({ address }) => enableMount(idOf(address))),
    ...methods.filter(({ isForeign }) => !isForeign).map(({ address }) => enableAppRole(open, idOf(address))),
    ...policies.flatMap(([name, text]) =>
      last.includes(name) ? [] : [...(name === backupRole(hub) ? [backupNotice(hub)] : []), writePolicy(name, text)],
    ),
    ...ofKind(written, 'role').map(({ address, settings }) =>
      writeJson(rolePath(parseRoleLocation(idOf(address))), settings),
    ),
    ...ofKind(deleted, 'role').map(({ address }) => command('delete', rolePath(parseRoleLocation(idOf(address))))),
    ...gone.map(([name]) => command('policy', 'delete', name)),
    ...last.flatMap((name) => policies.flatMap(([other, text]) => (other === name ? writePolicy(name, text) : []))),
  ])
}

function unlessMounted(table: 'secrets' | 'auth', path: string, comment: string, commands: readonly string[]): string {
  return [
    `# ${comment}`,
    `mounts=$(vault ${table} list)`,
    `if ! printf '%s\\n' "$mounts" | cut -d' ' -f1 | grep -qxF ${shellQuote(`${path}/`)}; then`,
    ...commands.map((line) => `  ${line}`),
    'fi',
  ].join('\n')
}

function enableMount(path: string): string {
  return unlessMounted('secrets', path, 'Enable the KV version 2 secrets engine. An existing mount is not changed.', [
    command('secrets', 'enable', `-path=${path}`, '-version=2', `-description=${MOUNT_DESCRIPTION}`, 'kv'),
  ])
}

function enableAppRole({ hub, target }: OpenHub, path: string): string {
  const ttl = `-max-lease-ttl=${maxLeaseTtlOf(accessOf(hub, target))}s`
  return unlessMounted('auth', path, 'Enable AppRole. An existing mount and its tuning are not changed.', [
    command('auth', 'enable', `-path=${path}`, ttl, `-description=${AUTH_DESCRIPTION}`, 'approle'),
    '# Disable lockout, or five logins with a revoked secret ID would lock the whole role.',
    command('auth', 'tune', '-user-lockout-disable=true', path),
  ])
}

/**
 * Stops the script if the auth method is not enabled. The script cannot enable the method itself, because Plenum does
 * not know how to configure it for the user's platform.
 */
function requireMethod({ address, settings: { type } }: DesiredSettings): string {
  const path = idOf(address)
  const enable = command('auth', 'enable', `-path=${path}`, typeof type === 'string' ? type : 'TYPE')
  return unlessMounted('auth', path, 'The hub has roles in this auth method.', [
    `stop ${shellQuote(`Nothing was changed: first run \`${enable}\` and configure auth/${path}/config.`)}`,
  ])
}
