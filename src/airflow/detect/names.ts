/**
 * Guesses from a name alone whether its value is a secret or configuration. The tables have single words of names:
 * `DB_PASSWORD`, `dbPassword` and `db.password` all consist of `db` and `password`.
 */
import { isSensitiveName } from '../index.ts'

interface NameMeaning {
  readonly kind: 'secret' | 'configuration'
  readonly because: string
  /**
   * Whether the value is a secret although it looks like configuration. `all`: always, as a webhook's URL is the secret
   * itself. `likely`: unless it can be nothing but configuration, as a password may look like a number or a host.
   * Undefined: never, because the name only mentions a secret (`MAX_TOKENS`).
   */
  readonly outweighs?: 'all' | 'likely' | undefined
  /** Whether values of this name look random without being secret: `GIT_COMMIT`. */
  readonly isIdentifier?: boolean
  /** Whether the name is that of a folder, whose path may have a random id in it: `CACHE_DIR`. */
  readonly isFolder?: boolean
}

/** Names with a fixed meaning, which the tables of words below would judge wrongly. */
const WELL_KNOWN: ReadonlyMap<string, NameMeaning> = new Map<string, NameMeaning>([
  [
    'AWS_ACCESS_KEY_ID',
    { kind: 'secret', because: 'the name is the other half of AWS_SECRET_ACCESS_KEY', outweighs: 'likely' },
  ],
  ['AWS_SESSION_TOKEN', { kind: 'secret', because: 'the name is one of an AWS key', outweighs: 'likely' }],
  ['VAULT_SECRET_ID', { kind: 'secret', because: 'the name is one of a Vault login', outweighs: 'likely' }],
  ['VAULT_ROLE_ID', { kind: 'secret', because: 'the name is one of a Vault login', outweighs: 'likely' }],
  ['GOOGLE_APPLICATION_CREDENTIALS', { kind: 'configuration', because: 'the name is that of a path to a file' }],
  ['AWS_SHARED_CREDENTIALS_FILE', { kind: 'configuration', because: 'the name is that of a path to a file' }],
  ['SSH_AUTH_SOCK', { kind: 'configuration', because: 'the name is that of a socket' }],
])

/** Working directories of a shell. In lower case `pwd` is a password. */
const SHELL = words('PWD OLDPWD')

/** A name with one of these words is that of a secret. Airflow's own list (`isSensitiveName`) has more. */
const SECRET_WORDS = words(
  'pass passcode pwd psw pw creds credential credentials jwt sas pat salt pepper otp totp mnemonic cookie webhook',
)
/** Words that mean a secret only at the end of a name: `REDIS_AUTH`, and not `AUTH_TYPE`. */
const LAST_WORDS = words('key keys auth pin seed hmac cert_key')
/** Words before `key` that say that the key is not secret: `PUBLIC_KEY`, `CACHE_KEY`. */
const OPEN_KEYS = words('public primary foreign sort partition cache object group index routing s3 host')

/** Last words of names that are only about a secret: `TOKEN_TTL`, `PASSWORD_FILE`. */
const ABOUT = words(
  'file path dir directory name url uri host hostname port endpoint server expiry expires expiration ttl lifetime age',
  'length len size type kind algorithm alg method header version count days hours minutes seconds enabled disabled',
  'enable disable required timeout region issuer audience scope scopes policy rotation backend provider mount user',
  'username id ids prefix suffix field arn role format encoding mode cmd command',
)
/**
 * Parts of names that Airflow masks because the value may hold a login. They are ignored here: the value itself shows
 * whether it holds one.
 */
const MAY_HOLD = /prox(?:y|ies)|service_account|dsn/g

const ALWAYS = /(?:^|_)(?:webhook_url|secret_id|connection_string|conn_str|basic_auth|auth_header)$/

/**
 * First words of names that are a switch or a limit, although they mention a secret: `ALLOW_EMPTY_PASSWORD`,
 * `MAX_TOKENS`.
 */
const MEASURES = words('allow use enable disable require max min num is has with without skip')
/** Last parts that only tell several secrets apart: `API_KEY_PROD`, `DB_PASSWORD_2`. */
const WHICH_ONE = /^(?:\d+|dev|test|stage|staging|prod|production|live|sandbox|old|new|current|previous|backup)$/

const IDENTIFIERS = words(
  'user username login id ids uid uuid guid commit sha sha1 sha256 sha512 md5 digest checksum etag revision fingerprint',
)

/** `path` and `file` are missing, because a URL's path may hold a token, and `KEY_FILE` the key itself. */
const FOLDERS = words('dir directory folder home')

const CONFIGURATION_WORDS = words(
  'host hosts hostname port ports url uri urls endpoint server servers broker brokers bootstrap domain region zone tz',
  'timezone env environment stage mode level loglevel debug verbose path dir directory file folder home root bucket',
  'container database db dbname schema table catalog warehouse user username login email mail name id ids uid gid',
  'version tag image timeout ttl interval schedule cron enabled enable disabled disable lang locale project namespace',
  'tenant tenantid cluster account type kind format encoding size count limit max min retries workers threads',
  'concurrency parallelism prefix suffix queue topic channel proxy options opts args flags pythonpath classpath shell',
  'term editor executor country currency',
)

export function isSecretName(name: string): boolean {
  return nameMeaning(name)?.kind === 'secret'
}

export function nameMeaning(name: string): NameMeaning | undefined {
  if (SHELL.has(name)) return { kind: 'configuration', because: "the name is the shell's own" }
  const known = WELL_KNOWN.get(name.toUpperCase())
  if (known !== undefined) return known
  const parts = normalise(name).split('_')
  if (namesSecret(parts))
    return { kind: 'secret', because: 'the name is one of a secret', outweighs: outweighed(parts) }
  const last = parts.at(-1) ?? ''
  const isIdentifier = IDENTIFIERS.has(last)
  if (!isIdentifier && !CONFIGURATION_WORDS.has(last)) return undefined
  return { kind: 'configuration', because: 'the name is one of a setting', isIdentifier, isFolder: FOLDERS.has(last) }
}

function namesSecret(parts: readonly string[]): boolean {
  if (ALWAYS.test(parts.join('_'))) return true
  const last = parts.at(-1) ?? ''
  if (ABOUT.has(last) || isOpenKey(parts)) return false
  return holdsSecretWord(parts) || LAST_WORDS.has(last)
}

function isOpenKey(parts: readonly string[]): boolean {
  return /^keys?$/.test(parts.at(-1) ?? '') && OPEN_KEYS.has(parts.at(-2) ?? '')
}

function holdsSecretWord(parts: readonly string[]): boolean {
  if (isSensitiveName(parts.join('_').replaceAll(MAY_HOLD, ''))) return true
  // Without a separator: `PGPASS`, `dbPwd` written as `DBPWD`.
  return parts.some((part) => SECRET_WORDS.has(part)) || /(?<!by|com|tres|sur|over)pass$|pwd$/.test(parts.at(-1) ?? '')
}

function outweighed(parts: readonly string[]): NameMeaning['outweighs'] {
  if (parts.includes('webhook')) return 'all'
  if (MEASURES.has(parts[0] ?? '')) return undefined
  // Without `PROD` in `API_KEY_PROD` and `2` in `DB_PASSWORD_2`.
  const end = parts.findLastIndex((part) => !WHICH_ONE.test(part))
  const words = parts.slice(0, end + 1)
  const last = words.at(-1) ?? ''
  const isLast = LAST_WORDS.has(last) || holdsSecretWord([last]) || !holdsSecretWord(words.slice(0, -1))
  return isLast && last !== 'tokens' ? 'likely' : undefined
}

/** `apiKey`, `api-key`, `API_KEY` -> `api_key`. */
function normalise(name: string): string {
  return name
    .replaceAll(/([a-z\d])([A-Z])/g, '$1_$2')
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}]+/gu, '_')
    .replaceAll(/^_+|_+$/g, '')
}

function words(...lines: readonly string[]): ReadonlySet<string> {
  return new Set(lines.flatMap((line) => line.split(' ')))
}
