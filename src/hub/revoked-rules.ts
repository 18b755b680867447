/** Who may read the digests of revoked values: the roles that write entries, each for the values that it can read anyway. */
import { mayRead } from './access-policies.ts'
import type { Hub } from './hub.ts'
import { REVOKED_KINDS, revokedFolder, revokedPath } from './layout.ts'
import type { PolicyRule } from './policy-text.ts'

const WHY = 'digests of revoked values, which are not written again'

export function revokedRules(hub: Hub, kinds: readonly (typeof REVOKED_KINDS)[number][] = REVOKED_KINDS): PolicyRule[] {
  return kinds.flatMap((kind): PolicyRule[] => [
    { path: { below: `${hub.vault.mount}/data/${revokedFolder(hub, kind)}` }, capabilities: ['read'], why: WHY },
    { path: { below: `${hub.vault.mount}/metadata/${revokedFolder(hub, kind)}` }, capabilities: ['list'], why: WHY },
  ])
}

export function revokedRulesOfProject(hub: Hub, project: string): PolicyRule[] {
  return (['connection', 'secret'] as const).map((kind) =>
    mayRead(`${hub.vault.mount}/data/${revokedPath(hub, { kind, project })}`, WHY),
  )
}

/** A policy as the releases before these rules wrote it. A pipeline keeps working with that until the operator applies. */
export function withoutRevokedRules(text: string): string {
  const blocks = text.trimEnd().split('\n\n')
  return `${blocks.filter((block) => !block.startsWith(`# ${WHY}\n`)).join('\n\n')}\n`
}
