/**
 * Scans the server's source code for lines that compare secrets or convert key bytes to strings. Each allowed use is
 * listed here with its reason. A new use fails the test until it is reviewed and added.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { describe, expect, it } from 'vitest'

const root = resolve(import.meta.dirname, '..')
const SOURCES = readdirSync(join(root, 'src/server'), { recursive: true, withFileTypes: true })
  .filter((entry) => entry.isFile() && /(?<!\.test|\.case|\.helper)\.ts$/.test(entry.name))
  .map((entry) => join(entry.parentPath, entry.name))

interface Line {
  readonly file: string
  readonly code: string
}

/** Every line of code, without comments. */
const LINES: readonly Line[] = SOURCES.flatMap((path) =>
  readFileSync(path, 'utf8')
    .replaceAll(/\/\*[^]*?\*\//g, '')
    .split('\n')
    .map((line) => ({
      file: relative(join(root, 'src/server'), path),
      code: line.replace(/^\s*\/\/.*|\s\/\/ .*/, '').trim(),
    })),
)

const SECRET = String.raw`[\w.#?]*(?:token|secret|secretid|password|otp|share|key|hash|hmac|mac|digest|tag|accessor|nonce)`
/**
 * Matches a comparison in which one operand is named like a secret. Comparisons with a literal reveal nothing and are
 * ignored.
 */
const COMPARISON = new RegExp(
  String.raw`(?:\b${SECRET}(?:\(.*?\))? [!=]== (?!'|undefined\b|null\b|\d)|(?<!typeof [\w.]*) [!=]== (?:${SECRET})\b(?!\()|\.equals\(|\.compare\(|localeCompare)`,
  'i',
)

/** Folders that handle no secrets. In them, "key" and "token" refer to syntax elements, IDs or encrypted names. */
const NO_SECRETS = /^(?:config|json|hcl|identity|storage)\//

/** The allowed comparisons, each with its reason. */
const COMPARED: Readonly<Record<string, string>> = {
  'barrier/unsealed.ts: if (activeTerm(keyring).key !== this.#active.key) activeTerm(keyring).key.fill(0)':
    'whether it is the same Buffer',
  'engines/system/user-lockout.ts: if (only !== undefined && accessor !== only) continue': 'an accessor of a mount',
  "engines/system/wrapping.ts: const own = token === '' || token === clientToken": 'both came with this request',
  'http/foreign-verbs.ts: if (from >= 0 && rawPacket.subarray(from, behind).equals(start))': 'the name of a verb',
  'policy/template.ts: return (subject) => firstOf(subject.aliases, (alias) => alias.mountAccessor === accessor, read)':
    'an accessor of a mount',
  'seal/quorum.ts: const known = this.#given.filter((other) => other.length === share.length && timingSafeEqual(other, share))':
    'lengths',
  'seal/key-file.ts: const same = there.length === key.length && timingSafeEqual(there, key)': 'lengths',
  'token/token-store.ts: if (time === undefined || key !== expiryKey(time, id)) stale.push(key)': 'a key of the store',
}

/** Matches code that converts bytes to a string. */
const AS_TEXT = /toString\('(?:hex|base64|base64url|latin1|binary)'\)|digest\('/
/** Folders that handle encryption keys or key shares. */
const HAS_KEYS = /^(?:barrier|seal|core|engines\/system)\//
/** The allowed conversions to strings, by file: the number of lines and what they convert. */
const TEXTS: Readonly<Record<string, readonly [lines: number, what: string]>> = {
  'core/status.ts': [2, 'the shares of a new store, which the response must contain'],
  'barrier/names.ts': [2, 'names of entries, encrypted'],
  'core/audit-devices.ts': [1, 'a device’s salt, stored behind the barrier: it hashes what the log shows'],
  'core/mounts.ts': [1, 'accessors of mounts'],
}

describe('secrets', () => {
  it('S27: are compared by salted hashes or in constant time, never character by character', () => {
    const found = LINES.filter(({ file, code }) => !NO_SECRETS.test(file) && COMPARISON.test(code))
    expect(found.map(({ file, code }) => `${file}: ${code}`).toSorted()).toEqual(Object.keys(COMPARED).toSorted())
  })

  it('S45: such as keys are converted to strings only where a response must contain them', () => {
    const found = LINES.filter(({ file, code }) => HAS_KEYS.test(file) && AS_TEXT.test(code))
    const files = [...new Set(found.map(({ file }) => file))]
    const counted = files.map((file) => [file, found.filter((line) => line.file === file).length])
    expect(Object.fromEntries(counted)).toEqual(
      Object.fromEntries(Object.entries(TEXTS).map(([file, [lines]]) => [file, lines])),
    )
  })
})
