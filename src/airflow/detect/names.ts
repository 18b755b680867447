/**
 * Guesses from a name alone whether its value is a secret or configuration. Names are split into words, which are
 * looked up in tables: `DB_PASSWORD`, `dbPassword` and `db.password` all consist of `db` and `password`.
 */
import { isSensitiveName } from '../index.ts'

interface NameMeaning {
  readonly kind: 'secret' | 'configuration'
  readonly because: string
  /**
   * Decides whether a secret-like name overrides a value that looks like configuration:
   * - `all`: always. For example, a webhook URL is itself the secret.
   * - `likely`: only if the value could also be a password, as a number or a host name could.
   * - undefined: never, because the name only mentions a secret (`MAX_TOKENS`).
   */
  readonly outweighs?: 'all' | 'likely' | undefined
  /** True for names such as `GIT_COMMIT`, whose values look random but are not secret. */
  readonly isIdentifier?: boolean
  /**
   * Whether the name refers to a folder, such as `CACHE_DIR`. A random-looking part of a folder's path may just be an
   * ID.
   */
  readonly isFolder?: boolean
}

/** Names with a fixed meaning that the word tables below would misclassify. */
const WELL_KNOWN: ReadonlyMap<string, NameMeaning> = new Map<string, NameMeaning>([
  [
    'AWS_ACCESS_KEY_ID',
    {
      kind: 'secret',
      because: 'the name refers to an AWS access key ID, which is used with AWS_SECRET_ACCESS_KEY',
      outweighs: 'likely',
    },
  ],
  ['AWS_SESSION_TOKEN', { kind: 'secret', because: 'the name refers to an AWS credential', outweighs: 'likely' }],
  ['VAULT_SECRET_ID', { kind: 'secret', because: 'the name refers to a Vault credential', outweighs: 'likely' }],
  ['VAULT_ROLE_ID', { kind: 'secret', because: 'the name refers to a Vault credential', outweighs: 'likely' }],
  ['GOOGLE_APPLICATION_CREDENTIALS', { kind: 'configuration', because: 'the name refers to a file path' }],
  ['AWS_SHARED_CREDENTIALS_FILE', { kind: 'configuration', because: 'the name refers to a file path' }],
  ['SSH_AUTH_SOCK', { kind: 'configuration', because: 'the name refers to a socket' }],
])

/** The shell's working directory variables. Matched case-sensitively, because lower-case `pwd` means a password. */
const SHELL = words('PWD OLDPWD')

/** Words that mark a name as a secret, in addition to those in Airflow's own list (`isSensitiveName`). */
const SECRET_WORDS = words(
  'pass passcode pwd psw pw creds credential credentials jwt sas pat salt pepper otp totp mnemonic cookie webhook',
)
/** Words that indicate a secret only at the end of a name: `REDIS_AUTH` is a secret, but `AUTH_TYPE` is not. */
const LAST_WORDS = words('key keys auth pin seed hmac cert_key')
/** `key` does not indicate a secret if it follows one of these words, as in `PUBLIC_KEY` and `CACHE_KEY`. */
const NON_SECRET_KEY_WORDS = words('public primary foreign sort partition cache object group index routing s3 host')

/**
 * A name that ends in one of these words holds a setting about a secret, not the secret itself. Examples: `TOKEN_TTL`
 * and `PASSWORD_FILE`.
 */
const DESCRIPTIVE_WORDS = words(
  'file path dir directory name url uri host hostname port endpoint server expiry expires expiration ttl lifetime age',
  'length len size type kind algorithm alg method header version count days hours minutes seconds enabled disabled',
  'enable disable required timeout region issuer audience scope scopes policy rotation backend provider mount user',
  'username id ids prefix suffix field arn role format encoding mode cmd command',
)
/**
 * Airflow masks a value if its name has one of these words, because the value might contain credentials. Plenum ignores
 * these words and looks for credentials in the value itself.
 */
const MAY_CONTAIN_CREDENTIALS = /prox(?:y|ies)|service_account|dsn/g

const ALWAYS_SECRET = /(?:^|_)(?:webhook_url|secret_id|connection_string|conn_str|basic_auth|auth_header)$/

/**
 * Words that start the name of a boolean or a limit. `ALLOW_EMPTY_PASSWORD` and `MAX_TOKENS` mention secrets, but hold
 * ordinary settings.
 */
const FLAG_OR_LIMIT_WORDS = words('allow use enable disable require max min num is has with without skip')
/** Suffixes that only distinguish one secret from another, as in `API_KEY_PROD` and `DB_PASSWORD_2`. */
const VARIANT_SUFFIX = /^(?:\d+|dev|test|stage|staging|prod|production|live|sandbox|old|new|current|previous|backup)$/

const IDENTIFIERS = words(
  'user username login id ids uid uuid guid commit sha sha1 sha256 sha512 md5 digest checksum etag revision fingerprint',
)

/**
 * Words that refer to a folder. `path` is not listed, because it could mean a URL path that contains a token. `file` is
 * not listed, because a variable such as `KEY_FILE` sometimes holds the key itself.
 */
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
  if (SHELL.has(name)) return { kind: 'configuration', because: 'the name is a standard shell variable' }
  const known = WELL_KNOWN.get(name.toUpperCase())
  if (known !== undefined) return known
  const parts = normalise(name).split('_')
  if (namesSecret(parts)) return { kind: 'secret', because: 'the name suggests a secret', outweighs: outweighed(parts) }
  const last = parts.at(-1) ?? ''
  const isIdentifier = IDENTIFIERS.has(last)
  if (!isIdentifier && !CONFIGURATION_WORDS.has(last)) return undefined
  return { kind: 'configuration', because: 'the name suggests a setting', isIdentifier, isFolder: FOLDERS.has(last) }
}

function namesSecret(parts: readonly string[]): boolean {
  if (ALWAYS_SECRET.test(parts.join('_'))) return true
  const last = parts.at(-1) ?? ''
  if (DESCRIPTIVE_WORDS.has(last) || isNonSecretKey(parts)) return false
  return containsSecretWord(parts) || LAST_WORDS.has(last)
}

function isNonSecretKey(parts: readonly string[]): boolean {
  return /^keys?$/.test(parts.at(-1) ?? '') && NON_SECRET_KEY_WORDS.has(parts.at(-2) ?? '')
}

function containsSecretWord(parts: readonly string[]): boolean {
  if (isSensitiveName(parts.join('_').replaceAll(MAY_CONTAIN_CREDENTIALS, ''))) return true
  // Also match names without a separator, such as `PGPASS` and `DBPWD`.
  return parts.some((part) => SECRET_WORDS.has(part)) || /(?<!by|com|tres|sur|over)pass$|pwd$/.test(parts.at(-1) ?? '')
}

function outweighed(parts: readonly string[]): NameMeaning['outweighs'] {
  if (parts.includes('webhook')) return 'all'
  if (FLAG_OR_LIMIT_WORDS.has(parts[0] ?? '')) return undefined
  // Ignore suffixes such as `PROD` in `API_KEY_PROD` and `2` in `DB_PASSWORD_2`.
  const end = parts.findLastIndex((part) => !VARIANT_SUFFIX.test(part))
  const words = parts.slice(0, end + 1)
  const last = words.at(-1) ?? ''
  const isLast = LAST_WORDS.has(last) || containsSecretWord([last]) || !containsSecretWord(words.slice(0, -1))
  return isLast && last !== 'tokens' ? 'likely' : undefined
}

/** Converts a name to snake case: `apiKey`, `api-key` and `API_KEY` all become `api_key`. */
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
