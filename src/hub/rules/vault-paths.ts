/**
 * Checks the mount and the three folders under `vault` in plenum.yaml. Each must be a valid path, and the folders must
 * not overlap. Also checks each environment's prefix.
 *
 * A common mistake is to include the mount or `data/` in a folder path. Vault clients already add these two prefixes,
 * so Plenum and Airflow would use different paths.
 *
 * If folders overlapped, a connection and a variable could share a path. A policy for one folder would also grant
 * access to the other folder.
 */
import type { Hub } from '../hub.ts'
import { OWN_ROOT } from '../layout.ts'
import type { Complaint } from '../messages.ts'
import type { RuleContext } from './rule.ts'
import { locationUnder, prefixOf } from '../prefix.ts'

const FOLDERS = ['connections', 'variables', 'projects'] as const
const SEGMENT = /^[A-Za-z0-9_.-]+$/
/** The mount paths that Vault reserves, where no engine can be mounted. */
const RESERVED: ReadonlySet<string> = new Set(['sys', 'auth', 'cubbyhole', 'identity', 'audit'])
/** Path segments that belong to the KV API. */
const KV_WORDS: ReadonlySet<string> = new Set(['data', 'metadata'])

export function checkVaultPaths({ draft, findings }: RuleContext): void {
  const { vault } = locationUnder(draft.hub, undefined)
  for (const [name, target] of draft.hub.environments) {
    const complaint = prefixComplaint(prefixOf(target), vault)
    if (complaint !== undefined)
      findings.error({ path: ['environments', name, 'vault', 'prefix'], on: 'value' }, complaint)
  }
  for (const key of ['mount', ...FOLDERS] as const) {
    const complaint =
      formComplaint(vault[key]) ?? (key === 'mount' ? mountComplaint(vault.mount) : folderComplaint(vault[key]))
    if (complaint !== undefined) findings.error({ path: ['vault', key], on: 'value' }, complaint)
  }
  for (const key of FOLDERS) {
    if (isWithin(vault[key], vault.mount))
      findings.warning({ path: ['vault', key], on: 'value' }, beginsWithMount(vault, key))
  }
  for (const [index, key] of FOLDERS.entries()) {
    const other = FOLDERS.slice(0, index).find(
      (one) => isWithin(vault[key], vault[one]) || isWithin(vault[one], vault[key]),
    )
    if (other === undefined) continue
    const text = `this folder overlaps with the ${other} folder`
    findings.error(
      { path: ['vault', key], on: 'value' },
      {
        code: 'hub-paths-overlap',
        text,
        hint: 'use separate folders, for example airflow/connections and airflow/variables',
      },
    )
  }
}

/** Checks the syntax of a Vault path. */
export function formComplaint(path: string): Complaint | undefined {
  const trimmed = path.replace(/^\/+|\/+$/g, '')
  if (trimmed !== path) {
    // The hint prints the trimmed path, so add the hint only if that path is valid. An invalid path may be a secret
    // that was entered in the wrong place.
    const hint = formComplaint(trimmed) === undefined ? `use ${trimmed} instead` : undefined
    return { code: 'hub-vault-path', text: 'a Vault path must not start or end with a slash', hint }
  }
  const segments = path.split('/')
  if (segments.every((segment) => SEGMENT.test(segment) && segment !== '.' && segment !== '..')) return undefined
  return {
    code: 'hub-vault-path',
    text: 'invalid Vault path: use segments of letters, digits, underscores, dots and hyphens, separated by single slashes',
  }
}

/**
 * Vault ignores case in policy and role names. With a hyphen, the names of the prefix `a` would match those of `a-b`.
 */
const PREFIX = /^[a-z0-9][a-z0-9_]{0,31}$/

function prefixComplaint(prefix: string | undefined, vault: Hub['vault']): Complaint | undefined {
  if (prefix === undefined) return undefined
  if (!PREFIX.test(prefix))
    return {
      code: 'hub-name',
      text: 'a prefix must start with a letter or digit and consist of at most 32 lower-case letters, digits or underscores',
      hint: 'for example  prefix: staging_eu',
    }
  const hint = 'choose another prefix'
  if (prefix === OWN_ROOT || prefix === vault.mount || KV_WORDS.has(prefix))
    return { code: 'hub-vault-path', text: `${prefix} is reserved and cannot be a prefix`, hint }
  const key = FOLDERS.find((one) => isWithin(vault[one], prefix))
  if (key === undefined) return undefined
  const text = `this prefix overlaps with the ${key} folder of an environment without a prefix`
  return { code: 'hub-paths-overlap', text, hint }
}

function mountComplaint(mount: string): Complaint | undefined {
  const segments = mount.split('/')
  const last = segments.at(-1) ?? ''
  if (segments.length > 1 && KV_WORDS.has(last)) {
    return {
      code: 'hub-vault-path',
      text: `the mount must not end with /${last}, because Vault clients add it`,
      hint: `use ${segments.slice(0, -1).join('/')} instead`,
    }
  }
  if (RESERVED.has(segments[0] ?? ''))
    return {
      code: 'hub-vault-path',
      text: 'this mount path is reserved by Vault',
      hint: 'use another mount path, such as "secret"',
    }
  return undefined
}

function folderComplaint(path: string): Complaint | undefined {
  const [first = '', ...rest] = path.split('/')
  if (first === OWN_ROOT) {
    const text = `${OWN_ROOT}/ is reserved for Plenum's own data, which other clients must not read`
    return { code: 'hub-paths-overlap', text, hint: 'use another folder, for example airflow/connections' }
  }
  if (!KV_WORDS.has(first)) return undefined
  const hint = rest.length === 0 ? undefined : `use ${rest.join('/')} instead`
  return { code: 'hub-vault-path', text: `the path must not start with ${first}/, because Vault clients add it`, hint }
}

function beginsWithMount(vault: Hub['vault'], key: (typeof FOLDERS)[number]): Complaint {
  const rest = vault[key].slice(vault.mount.length + 1)
  const text = `this path starts with the mount name, so the full path will be ${vault.mount}/${vault[key]}`
  return {
    code: 'hub-vault-path',
    text,
    hint: rest === '' ? 'if that is not intended, specify the path without the mount' : `did you mean ${rest}?`,
  }
}

/** Checks whether `path` is `folder` or is inside it. */
function isWithin(path: string, folder: string): boolean {
  return path === folder || path.startsWith(`${folder}/`)
}
