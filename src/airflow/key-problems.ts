/** Checks a private key and its passphrase the way that each hook loads them. Messages never include a value. */
import type { KeyLogin } from './connection-types.ts'
import { type PemDamage, pemDamage } from './pem.ts'
import { loadKey, privateKeyIn } from './private-key.ts'
import { decodeSnowflakeKey, type InstalledAirflow, requiredEncoding } from './snowflake.ts'
import { plenum } from '../base/findings/command-line.ts'

export interface Problem {
  /** `error` if the value cannot work. `warning` if it may work, depending on the program that reads it. */
  readonly severity: 'error' | 'warning'
  /** Describes the problem. Shown directly after the field name. */
  readonly text: string
  readonly hint: string
  /** Set if the value is not wrong by itself: the dotted names of the other fields that it does not fit. */
  readonly dependsOn?: readonly string[]
}

export const wholeFile = (): string =>
  `store the whole file unchanged, using ${plenum('set --from-file')} or { file: PATH } in plenum.yaml`

const PEM_TEXTS: Readonly<Record<PemDamage, string>> = {
  'cut-off': 'contains truncated PEM data: a BEGIN or END line is missing',
  escaped: String.raw`contains PEM data with a literal \n instead of line breaks`,
  joined: 'contains PEM data whose BEGIN and END markers are not on separate lines',
  content: 'contains incomplete or corrupted PEM data',
}

const indented = (): Problem => ({
  severity: 'warning',
  text: 'is indented, so the SSH hook may not read it',
  hint: wholeFile(),
})

/** Checks PEM data for an unknown program, which may repair line breaks. */
export function pemProblem(text: string): Problem | undefined {
  const damage = pemDamage(text)
  return damage && { severity: damage === 'cut-off' ? 'error' : 'warning', text: PEM_TEXTS[damage], hint: wholeFile() }
}

export function keyProblems(
  login: KeyLogin,
  text: string,
  passphrase: string,
  airflow?: InstalledAirflow,
  id = 'ID',
): Problem[] {
  // Whether paramiko reads an indented key depends on the padding of its base64.
  const doubt = login.reader === 'paramiko' && /^[ \t]+-----END/m.test(text) ? indented() : []
  if (login.reader !== 'snowflake') return [loadProblem(login, text, passphrase, id) ?? doubt].flat()
  const { pem, encoding } = decodeSnowflakeKey(text)
  const { only = encoding, isCertain } = requiredEncoding(airflow)
  const problems = [loadProblem(login, pem, passphrase, id) ?? []].flat()
  if (only === encoding || privateKeyIn(pem) === undefined) return problems
  const again = `store the key again with ${plenum('set --from-file')}, which converts it`
  return problems.concat({
    severity: isCertain ? 'error' : 'warning',
    text: `is in ${encoding}, which the Snowflake provider cannot read ${only === 'PEM' ? 'before version 6.3' : 'in versions 6.3 to 6.10'}`,
    hint: isCertain ? again : `set airflow.snowflake_provider in plenum.yaml to the installed version, then ${again}`,
  })
}

function loadProblem(
  { reader, passphrase: field }: KeyLogin,
  text: string,
  passphrase: string,
  id: string,
): Problem | undefined {
  const isSsh = reader === 'paramiko' || reader === 'openssh'
  const damage = pemDamage(text)
  // Python's `cryptography` ignores whitespace.
  if (damage !== undefined && (damage !== 'joined' || isSsh)) return error(PEM_TEXTS[damage])
  const key = privateKeyIn(text)
  if (key === undefined)
    return /PUBLIC KEY|^(?:ssh|ecdsa)-\S+ AAAA/.test(text)
      ? error('is a public key, not a private key', 'use the private key file')
      : error(
          'is not a private key in PEM format',
          'use the file with its BEGIN and END lines; `openssl pkey -inform DER` converts a binary key',
        )
  if (key.format === 'openssh' && !isSsh)
    return error("is in OpenSSH's format, which the hook cannot read", converted('-m PKCS8 '))
  if (key.format === 'pkcs8' && reader === 'paramiko')
    return error('is in PKCS #8 format, which the SSH hook cannot read', converted(''))
  // paramiko skips leading lines only before an RSA or ECDSA key in OpenSSH's format.
  const begin = key.format === 'openssh' && !key.bytes.includes('ssh-ed25519') ? /^-----BEGIN/m : /^-----BEGIN/
  if (reader === 'paramiko' && !begin.test(text))
    return error('has text or spaces before its BEGIN line, which the SSH hook cannot read')

  const loaded = loadKey(key, reader === 'snowflake' ? passphrase.trim() : passphrase)
  if (loaded === 'failed' && !key.isEncrypted) return error(PEM_TEXTS.content)
  const algorithms = reader === 'snowflake' ? ['rsa', 'ec'] : ['rsa']
  if (typeof loaded === 'object' && !isSsh && !algorithms.includes(loaded.asymmetricKeyType ?? ''))
    return error('is a kind of key that the hook cannot sign with', 'use an RSA key')
  if (field === undefined)
    return key.isEncrypted
      ? error('is encrypted, but the hook takes no passphrase', 'use an unencrypted key')
      : undefined

  const mismatch = (problem: string, hint: string): Problem => ({ ...error(problem, hint), dependsOn: [field] })
  if (!key.isEncrypted)
    return reader === 'snowflake' && passphrase.trim() !== ''
      ? mismatch(
          `is not encrypted, but the hook uses ${field} as its passphrase and fails`,
          `remove it with ${plenum(`set ${id} ${field} --unset`)}`,
        )
      : undefined
  const hint = `set the key's passphrase with ${plenum(`set ${id} ${field}`)}`
  if (passphrase === '') return mismatch(`is encrypted, but ${field} is not set`, hint)
  if (loaded === 'failed') return mismatch(`cannot be decrypted with ${field}`, hint)
  if (loaded !== 'unknown') return undefined
  return {
    ...mismatch('is encrypted, and its passphrase was not checked', `check the login with ${plenum(`test ${id}`)}`),
    severity: 'warning',
  }
}

function converted(options: string): string {
  return `convert a copy of the file with \`ssh-keygen -p ${options}-f COPY\``
}

function error(text: string, hint: string = wholeFile()): Problem {
  return { severity: 'error', text, hint }
}
