/**
 * Finds the one-time links that a revoked login made, and ends the unused ones.
 *
 * A link outlives its maker's session, and Vault does not record who made it. The audit log does: a link is a password that
 * somebody else set. Replacing that password makes the link useless. Whoever the log does not account for is listed.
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

export interface LinkMaker {
  /** As the audit log has it: a role goes by its name in Vault. */
  readonly kind: 'person' | 'role'
  readonly name: string
  readonly namespace?: string | undefined
}

/** The step can be taken twice. */
export interface LinkRemoval extends AccessStep {
  /** What stays open, each with what to do about it. */
  readonly gaps: readonly string[]
}

/** Only reads. `auditLogs` are the values of `--audit-log`. */
export async function planLinkRemoval(
  at: OpenHub & AtVault,
  maker: LinkMaker,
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
          `${text(visible(names.join(', ')))}: \`plenum people link ${names.length === 1 ? visible(names.join()) : 'NAME'}\` replaces link and password`,
        ]
  return {
    says: unused.map(
      (name) =>
        `end the one-time link that ${maker.name} made for ${visible(name)}, and their sessions; \`plenum people link ${visible(name)}\` makes a new one`,
    ),
    gaps: [
      ...gap(
        used,
        (names) =>
          `${maker.name} made a one-time link for ${names}, which was used or replaced since. If somebody else used it, they know the password`,
      ),
      ...gap(
        unknown,
        (names) =>
          `no audit log here shows whether ${maker.name} made a one-time link for ${names}. An unused link still works, and whoever used one knows the password`,
      ),
      ...(users === 'hidden' ? [`could not check for one-time links: this token may not list auth/${mount}`] : []),
    ],
    async take() {
      for (const name of unused) {
        // Before the write, because a session could set the password back, and after it, for a login in between.
        await revokeLogins(client, { mount, name }, signal)
        await writeUser(client, { mount, name }, sensitive({ password: randomBytes(32).toString('base64url') }), signal)
        await revokeLogins(client, { mount, name }, signal)
      }
    },
  }
}

type LinkState = 'unused' | 'used' | 'unknown' | 'of another'

/** A replaced link counts as used, because a restore may have brought it back. A token or a role may be the maker's too. */
function stateOf(name: string, writes: readonly AuditRecord[], maker: LinkMaker, isComplete: boolean): LinkState {
  const isBy = ({ who }: AuditRecord, one: LinkMaker): boolean =>
    who.kind === one.kind && who.name.toLowerCase() === one.name.toLowerCase()
  const last = writes.toSorted((a, b) => a.time - b.time).at(-1)
  if (last !== undefined && isBy(last, maker)) return 'unused'
  if (writes.some((one) => isBy(one, maker))) return 'used'
  const links = writes.filter((one) => !isBy(one, { kind: 'person', name }))
  return isComplete && links.length > 0 && links.every(({ who }) => who.kind === 'person') ? 'of another' : 'unknown'
}
