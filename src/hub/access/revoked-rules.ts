/**
 * Policy rules for reading the digests of revoked values. Plenum checks these digests so that it does not write a
 * revoked value again. A role may read a digest only if it may also read the value itself.
 */
import { mayRead } from './access-policies.ts'
import type { Hub } from '../hub.ts'
import { REVOKED_KINDS, revokedFolder, revokedPath } from '../layout.ts'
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
