/**
 * Reads `shared` and `share_with` of a connection or variable. Pure.
 *
 * A variable may be any mapping, also one with these keys. So they share it only in a hub that has the key `teams`, and
 * only beside one other key that says what its value is.
 */
import { z } from 'zod'
import type { Json } from '../base/sensitive/index.ts'
import type { DeclaredEntry } from './hub.ts'
import type { DocPath, Findings } from './messages.ts'
import { SHARING } from './teams-schema.ts'
import { isMapping, REFERENCE_KINDS } from './value.ts'
import type { WrittenSharing } from './written.ts'

type Sharing = Pick<DeclaredEntry, 'sharedWith'>

export function sharingOf(
  { shared, share_with: projects }: WrittenSharing,
  path: DocPath,
  findings: Findings,
): Sharing {
  if (shared !== undefined && projects !== undefined) {
    const hint = 'keep shared: true for all projects, or share_with for some'
    findings.error({ path, on: 'key' }, { code: 'hub-share', text: 'this has both shared and share_with', hint })
  }
  if (shared === true) return { sharedWith: 'all' }
  return projects === undefined ? {} : { sharedWith: projects }
}

interface SharedVariable {
  /** The variable as it would be written if it were not shared, and where that stands. */
  readonly value: Json
  readonly at: DocPath
  readonly sharing: Sharing
}

const VALUE_KEYS: ReadonlySet<string> = new Set(['value', 'external', 'literal', ...REFERENCE_KINDS])

export function readSharedVariable(raw: Json, path: DocPath, hasTeams: boolean, findings: Findings): SharedVariable {
  const plain = { value: raw, at: path, sharing: {} }
  if (!isMapping(raw)) return plain
  const { shared, share_with, ...rest } = raw
  if (shared === undefined && share_with === undefined) return plain
  const [key = '', ...more] = Object.keys(rest)
  const isForm = VALUE_KEYS.has(key) && more.length === 0
  const spot = { path, on: 'key' } as const
  if (!hasTeams) {
    const text = 'this mapping is the value itself, because plenum.yaml has no key teams'
    if (isForm)
      findings.warning(spot, { code: 'hub-share', text, hint: 'write  teams: together , or { literal: … } around it' })
    return plain
  }
  const written = z.object(SHARING).safeParse({ shared, share_with })
  if (!isForm || !written.success) {
    const text = 'a shared variable is { value: …, shared: true } or { value: …, share_with: [project] }'
    findings.error(spot, {
      code: 'hub-share',
      text,
      hint: 'write { literal: … } around it if the mapping is its value',
    })
    return plain
  }
  const sharing = sharingOf(written.data, path, findings)
  return key === 'value'
    ? { value: rest[key] ?? null, at: [...path, key], sharing }
    : { value: rest, at: path, sharing }
}
