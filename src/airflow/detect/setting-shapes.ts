/**
 * Patterns for configuration values: URLs, paths, numbers, regions and so on. The order within a table only affects
 * which reason is reported.
 *
 * Invariant: a reason is a fixed string and never includes the value.
 */
import { looksRandom } from './randomness.ts'

interface Shape {
  readonly because: string
  readonly expression: RegExp
}

/** Values longer than this are never classified as a setting. */
const MAX_SETTING_LENGTH = 8192

/**
 * Checks whether the value is certainly a setting, meaning that it cannot plausibly be a password. Returns a reason
 * such as "the value is a path", or undefined if no pattern matches.
 */
export function certainSetting(value: string): string | undefined {
  return settingOf(value, matchCertain)
}

/**
 * Checks whether the value is probably configuration, although it could be a password. Returns a reason such as "the
 * value is a number", or undefined if no pattern matches.
 */
export function likelySetting(value: string): string | undefined {
  return settingOf(value, matchLikely)
}

type SettingMatcher = (text: string) => string | undefined

function settingOf(value: string, match: SettingMatcher): string | undefined {
  if (value.length > MAX_SETTING_LENGTH) return undefined
  const text = value.trim()
  return match(text) ?? listOf(text, match)
}

function listOf(text: string, match: SettingMatcher): string | undefined {
  const items = text.split(',').map((item) => item.trim())
  const isList = items.length > 1 && items.every((item) => item === '' || match(item) !== undefined)
  return isList ? 'the value is a list of settings' : undefined
}

const matchCertain: SettingMatcher = (text) => inTable(PUBLIC_VALUES, text) ?? unlessRandom(CERTAIN, text)

const matchLikely: SettingMatcher = (text) =>
  matchCertain(text) ?? inTable(WITH_IDS, text) ?? unlessRandom(LIKELY, text)

function inTable(table: readonly Shape[], text: string): string | undefined {
  return table.find(({ expression }) => expression.test(text))?.because
}

/**
 * Like `inTable`, but never matches a random-looking string. Otherwise, a base64 key could be mistaken for a path, or a
 * token for a dotted name.
 */
function unlessRandom(table: readonly Shape[], text: string): string | undefined {
  const because = inTable(table, text)
  return because === undefined || [text, ...text.split('/')].some(looksRandom) ? undefined : because
}

export function matching(because: string, expression: RegExp): Shape {
  return { because, expression }
}

/** Values that look random but are public. */
const PUBLIC_VALUES: readonly Shape[] = [
  matching('the value is a certificate or a public key', /^-----BEGIN (?:[A-Z0-9]+ )*(?:CERTIFICATE|PUBLIC KEY)-----/),
  matching('the value is a public key', /^(?:\S+ )?(?:ssh-(?:rsa|ed25519)|ecdsa-sha2-\S+) AAAA/),
  matching('the value is a digest', /^(?:[\w./:-]+@)?sha(?:1|256|384|512):[\da-f]{40,128}$/),
  matching('the value is a cloud resource name', /^arn:[\w-]+:[\w-]+:[\w-]*:\d*:\S+$|^projects\/[\w-]+\/\S+$/),
]

const CERTAIN: readonly Shape[] = [
  matching(
    'the value is a URL without credentials',
    /^[\w+.:-]+:\/\/(?:[\w.-]*|\[[\da-fA-F:]+\])(?::\d+)?(?:[/?][^\s@]*)?$/,
  ),
  matching('the value is a path', /^(?:~|\.{1,2})?(?:\/[\w.@+-]+){2,}\/?$/),
  matching('the value is a file path', /^(?:~?\/)?(?:[\w.-]+\/)+[\w.-]+\.[a-z][a-z\d]{1,8}$/),
  matching('the value is a host and port', /^(?:localhost|[a-z\d]+(?:[.-][a-z\d]+)+):\d{2,5}$/i),
  matching('the value is a list of paths', /^(?:\/[\w.@+-]+)+(?::(?:\/[\w.@+-]+)+)+$/),
  matching('the value is a CIDR range', /^\d{1,3}(?:\.\d{1,3}){3}\/\d{1,2}$/),
]

/** Patterns for settings that may contain a random-looking ID, such as the ID of a shared folder, cluster or subnet. */
const WITH_IDS: readonly Shape[] = [
  matching('the value is a URL without credentials', /^[\w+.:-]+:\/\/(?:[\w.-]+@)?[\w.-]*(?::\d+)?(?:[/?][^\s@]*)?$/),
  matching(
    'the value is a host',
    /^(?:localhost|\d{1,3}(?:\.\d{1,3}){3}|(?:[a-z\d](?:[a-z\d-]*[a-z\d])?\.)+[a-z]{2,12}|\[[\da-f:]+\])(?::\d{1,5})?$/i,
  ),
  matching('the value is a cloud resource ID', /^[a-z]{1,12}-[\da-f]{8,17}$/),
]

const LIKELY: readonly Shape[] = [
  matching(
    'the value is a keyword such as enabled, none or auto',
    /^(?:y|n|enabled?|disabled?|none|null|default|auto)$/i,
  ),
  matching('the value is a host and port', /^[a-z][a-z\d_-]*:\d{2,5}$/i),
  matching('the value is an image name', /^(?:[\w.-]+(?::\d+)?\/)?[a-z\d._-]+(?:\/[a-z\d._-]+)*:[\w.-]{1,40}$/),
  matching('the value is a number', /^[-+]?\d{1,12}(?:\.\d{1,12})?$/),
  matching('the value is a duration or a size', /^\d{1,9}(?:\.\d+)?\s?(?:ms|s|m|h|d|w|[kmgt]i?b?|%)$/i),
  matching(
    'the value is a date or a time',
    /^\d{4}-\d\d-\d\d(?:[T ][\d:.]+(?:Z|[-+][\d:]+)?)?$|^\d{1,2}:\d\d(?::\d\d)?$/,
  ),
  matching('the value is a version', /^v?\d+\.\d+(?:\.\d+)*(?:[-+.]?(?:alpha|beta|rc|dev|post)?[.\d]*)?$/i),
  matching('the value is a log level', /^(?:trace|debug|info|notice|warn|warning|error|critical|fatal)$/i),
  matching(
    'the value is an environment name',
    /^(?:dev|develop|development|local|test|testing|qa|int|stage|staging|uat|pre-?prod|prod|production|sandbox|demo)$/i,
  ),
  matching(
    'the value is a time zone',
    /^(?:UTC|GMT|CET|EST)$|^(?:Africa|America|Antarctica|Asia|Atlantic|Australia|Europe|Indian|Pacific|Etc|US)\/[\w+-]+(?:\/[\w-]+)?$/,
  ),
  matching(
    'the value is a cloud region',
    /^(?:us|eu|ap|sa|ca|me|af|il|cn|asia|europe|northamerica|southamerica|australia)(?:-gov)?-(?:north|south|east|west|central)+\w*-?\d(?:-?[a-f])?$|^(?:(?:north|south|west|east|central)(?:us|europe|india)\d?|(?:us|europe|uk)(?:north|south|west|east))$/,
  ),
  matching('the value is a locale', /^(?:C|POSIX|[a-z]{2,3}_[A-Z]{2})(?:\.(?:UTF|utf)-?8)?$/),
  matching('the value is a path', /^(?:~|\.{1,2})?\/[\w.@+ -]*(?:\/[\w.@+ -]*)*$|^[A-Za-z]:\\[^*?"<>|]*$/),
  matching(
    'the value is a file name',
    /^[\w-]{1,40}\.(?:json|ya?ml|toml|ini|cfg|conf|py|sql|csv|parquet|txt|log|crt|pem|key|db|sh)$/i,
  ),
  matching('the value is an e-mail address', /^[\w.+-]{1,64}@[\w-]+(?:\.[\w-]+)+$/),
  matching('the value is a dotted name', /^[A-Za-z_]\w*(?:\.[A-Za-z_]\w*)+$/),
  matching(
    'the value is a schedule',
    /^@(?:once|hourly|daily|weekly|monthly|yearly|annually|continuous)$|^[\d*/,-]+(?: [\d*/,\w-]+){4,5}$/,
  ),
]
