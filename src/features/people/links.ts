/**
 * Finds the invite links that a revoked person or role created, and invalidates the unused links.
 *
 * A link stays valid after its creator's session ends, and Vault does not record the creator. However, creating a link
 * sets the invited user's password, and the audit log shows who made that write. Replacing the password invalidates the
 * link. If the log does not show who invited a user, that user is listed in a warning.
 */
import { randomBytes } from 'node:crypto'
import { sensitive, visible } from '../../base/sensitive/index.ts'
import { unlessDenied } from '../../core/apply/index.ts'
import { readHubLogs, STALE_LOG_MS } from '../../core/audit-log/find.ts'
import { type AuditRecord, isOfNamespace } from '../../core/audit-log/index.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { AccessStep, AtVault } from '../../core/runtime/steps.ts'
import { peopleMount } from '../../hub/index.ts'
import { listUsers, readAuthMounts, revokeLogins, writeUser } from '../../vault/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface LinkCreator {
  /**
   * Whether a person or a role created the link, as recorded in the audit log. A role is identified by its name in
   * Vault.
   */
  readonly kind: 'person' | 'role'
  readonly name: string
  readonly namespace?: string | undefined
}

/** An idempotent step that invalidates the unused links. */
export interface LinkRemoval extends AccessStep {
  /** Warnings about access that may remain, each with a suggested action. */
  readonly gaps: readonly string[]
}

/**
 * Returns a plan to invalidate the invite links that `maker` created. Changes nothing. `auditLogs` are the values of
 * `--audit-log`.
 */
export async function planLinkRemoval(
  at: OpenHub & AtVault,
  maker: LinkCreator,
  auditLogs?: readonly string[],
): Promise<LinkRemoval> {
  const { hub, client, signal } = at
  const mount = peopleMount(hub)
  const users = await unlessDenied(async () =>
    (await readAuthMounts(client, signal)).has(`${mount}/`) ? listUsers(client, mount, signal) : [],
  )
  const people = users === 'hidden' ? [] : users.filter((name) => maker.kind !== 'person' || name !== maker.name)
  const writes = new Map(people.map((name): [string, AuditRecord[]] => [name, []]))
  const visit = (record: AuditRecord): void => {
    if (record.setsPassword !== true || record.outcome !== 'ok' || !isOfNamespace(record, maker.namespace)) return
    const [, method, , name = ''] = record.path.toLowerCase().split('/')
    if (method === mount) writes.get(name)?.push(record)
  }
  const read = people.length === 0 ? undefined : await readHubLogs(at, auditLogs, visit, { since: 0, signal })
  const isComplete = read?.gaps.length === 0 && read.until > Date.now() - STALE_LOG_MS
  const whose = (state: LinkState): string[] =>
    people.filter((name) => stateOf(name, writes.get(name) ?? [], maker, isComplete) === state)
  const [unused, used, unknown] = [whose('unused'), whose('used'), whose('unknown')]
  const gap = (names: readonly string[], text: (names: string) => string): string[] =>
    names.length === 0
      ? []
      : [
          `${text(visible(names.join(', ')))}: run ${plenum(`people link ${names.length === 1 ? visible(names.join()) : 'NAME'}`)} to replace the link and the password`,
        ]
  return {
    says: unused.map(
      (name) =>
        `revoke the invite link that ${maker.name} created for ${visible(name)}, and revoke the sessions of ${visible(name)} (${plenum(`people link ${visible(name)}`)} creates a new link)`,
    ),
    gaps: [
      ...gap(
        used,
        (names) =>
          `${maker.name} created an invite link for ${names}. The link has since been used or replaced. If someone used it, they know the password`,
      ),
      ...gap(
        unknown,
        (names) =>
          `the available audit logs do not show whether ${maker.name} created an invite link for ${names}. If such a link is unused, it still works. If someone used it, they know the password`,
      ),
      ...(users === 'hidden'
        ? [`could not check for invite links: this token is not allowed to list auth/${mount}`]
        : []),
    ],
    async take() {
      for (const name of unused) {
        // Revoke the user's sessions before replacing the password, because a session could change the password back.
        // Revoke sessions again after the write, in case someone logged in between the first revocation and the write.
        await revokeLogins(client, { mount, name }, signal)
        await writeUser(client, { mount, name }, sensitive({ password: randomBytes(32).toString('base64url') }), signal)
        await revokeLogins(client, { mount, name }, signal)
      }
    },
  }
}

type LinkState = 'unused' | 'used' | 'unknown' | 'other-creator'

/**
 * Determines the state of a user's invite link from the audit log. Both creating and redeeming a link write the user's
 * password.
 *
 * A link from `maker` counts as `used` if someone else wrote the password afterwards. That write may just have created
 * a newer link, but restoring a backup could make the older link valid again.
 *
 * If the log attributes a link to some other role or token rather than to a person, the state is `unknown`. `maker` may
 * control that role or token.
 */
function stateOf(name: string, writes: readonly AuditRecord[], maker: LinkCreator, isComplete: boolean): LinkState {
  const isBy = ({ who }: AuditRecord, one: LinkCreator): boolean =>
    who.kind === one.kind && who.name.toLowerCase() === one.name.toLowerCase()
  const last = writes.toSorted((a, b) => a.time - b.time).at(-1)
  if (last !== undefined && isBy(last, maker)) return 'unused'
  if (writes.some((one) => isBy(one, maker))) return 'used'
  const links = writes.filter((one) => !isBy(one, { kind: 'person', name }))
  return isComplete && links.length > 0 && links.every(({ who }) => who.kind === 'person') ? 'other-creator' : 'unknown'
}
