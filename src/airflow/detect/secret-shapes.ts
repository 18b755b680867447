/**
 * Patterns for values that are always secrets, regardless of their name: private keys, tokens and URLs with a password.
 * The order of the patterns only affects which reason is reported.
 *
 * Invariant: a reason is a fixed string and never includes the value.
 */
import { matching } from './setting-shapes.ts'

/** Kinds of secret that can appear anywhere inside a longer string. */
export type SecretContent = 'private-key' | 'url-password'

interface SecretShape {
  readonly because: string
  readonly holds?: SecretContent
}

interface Shape extends SecretShape {
  readonly expression: RegExp
}

/**
 * The `SECRETS` patterns see only the start of a value, up to this many characters. That is enough, because keys and
 * tokens are recognised by their prefix.
 */
const MAX_SCANNED_LENGTH = 8192

/** Returns why the value is a secret, or undefined if it matches none of the patterns. */
export function secretShape(name: string, value: string): SecretShape | undefined {
  const content = CONTENTS.find(({ expression }) => expression.test(value))
  if (content !== undefined) return { because: content.because, holds: content.holds }
  const head = value.slice(0, MAX_SCANNED_LENGTH).trim()
  if (ACCESS_KEY_ID.test(head) && !LOGIN.test(name)) return { because: 'the value looks like an AWS access key' }
  const shape = SECRETS.find(({ expression }) => expression.test(head))
  return shape === undefined ? undefined : { because: shape.because }
}

/**
 * Matches an AWS access key ID. Airflow expects this ID in a connection's `login` field, so an ID in that field is not
 * reported as a secret. The ID grants no access without the secret key.
 */
const ACCESS_KEY_ID = /^(?:AKIA|ASIA)[A-Z0-9]{12,}$/
const LOGIN = /(?:login|user|username)$/i

const CONTENTS = [
  {
    because: 'the value contains a private key',
    holds: 'private-key',
    expression: /-----BEGIN [A-Z0-9 ]*PRIVATE KEY-----/,
  },
  {
    because: 'the value is a URL with a password',
    holds: 'url-password',
    expression: /:\/\/[^\s/?#@:]*:[^\s/?#@]+@/,
  },
] as const satisfies readonly Shape[]

const SECRETS: readonly Shape[] = [
  matching('the value contains a PGP key', /-----BEGIN PGP PRIVATE KEY BLOCK/),
  matching('the value is a signed token (JWT)', /^(?:Bearer\s+)?eyJ[\w-]{5,}\.[\w-]*(?:\.[\w-]*){1,3}$/),
  matching('the value is an Authorization header', /^(?:Bearer|Basic|Token)\s+[\w+/=.~-]{8,}$/i),
  matching('the value looks like a GitHub token', /^(?:gh[pousr]_|github_pat_)\w{10,}/),
  matching('the value looks like a GitLab token', /^gl[a-z]{2,6}-[\w-]{10,}/),
  matching('the value looks like a Slack token', /^(?:xox[a-z]|xapp)-[\w-]{6,}/),
  matching('the value looks like an API key (sk-, rk-)', /^(?:sk|rk)[-_][\w-]{12,}/),
  matching('the value looks like a Vault token', /^(?:hv[sbr]\.[\w-]{10,}|[sb]\.[A-Za-z0-9]{24,})$/),
  matching('the value looks like a Google key or token', /^(?:AIza[\w-]{30,}|ya29\.[\w-]{10,}|GOCSPX-[\w-]{10,})/),
  matching('the value looks like a SendGrid key', /^SG\.[\w-]{10,}\.[\w-]{10,}/),
  matching('the value looks like a Databricks token', /^dapi[0-9a-f]{32}/),
  matching('the value looks like a package registry token', /^(?:npm_\w{20,}|pypi-[\w-]{20,})/),
  matching('the value looks like a DigitalOcean token', /^do[opr]_v1_[0-9a-f]{20,}/),
  matching('the value looks like a Shopify token', /^shp(?:at|ca|pa|ss)_[0-9a-fA-F]{20,}/),
  matching('the value looks like a bot token', /^\d{8,10}:[\w-]{35}$/),
  matching('the value is a Fernet token', /^gAAAAA[\w-]{60,}={0,2}$/),
  // An unescaped `/`, `?` or `#` in the password makes the URL invalid, but the value is still a secret.
  matching('the value is a URL with a password', /^[\w+.-]+:\/\/[^\s/?#@:]+:\D[^\s@]*@[\w.-]+/),
  matching('the value is a URL with a token as its user name', /^https?:\/\/[^\s/?#@:]{16,}@/),
  matching(
    'the value is a URL with a secret in its query string',
    /^[\w+.:-]+:\/\/\S*[?&](?:[\w.-]*(?:password|passwd|token|secret|signature|api_?key)|sig|pwd|key)=[^&\s]/i,
  ),
  matching(
    'the value is a webhook URL, which grants access on its own',
    /^https:\/\/(?:hooks\.slack(?:-gov)?\.com\/\S|(?:\w+\.)?discord(?:app)?\.com\/api\/webhooks\/|[\w.-]+\.webhook\.office\.com\/)/,
  ),
  matching(
    'the value is a connection string with a password',
    /(?:^|[;\s])(?:password|pwd|accountkey|sharedaccesskey|sharedaccesssignature)\s*=\s*[^;\s]/i,
  ),
]
