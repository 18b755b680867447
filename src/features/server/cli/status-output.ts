/**
 * Formats the text and `--json` output of `plenum server status`. Pure.
 *
 * Control characters in strings from the server are escaped to prevent terminal injection.
 */
import type { Paint } from '../../../core/plan/index.ts'
import { visible } from '../../../base/sensitive/index.ts'
import type { AuditDeviceHealth, SealStatus, ServerStatus } from '../../../vault/index.ts'
import { table } from '../../../base/text/table.ts'
import { isoSecond } from '../../../base/text/time.ts'
import { withAliases } from '../../../terminal/aliases.ts'

/** The status details that require a token, or the reason why they are unavailable. */
export type Details =
  | { readonly kind: 'known'; readonly status: ServerStatus }
  | { readonly kind: 'sealed' | 'no-token' | 'denied' | 'not-plenum' }

export interface StatusReport {
  readonly address: string
  /** The source of the address, such as `VAULT_ADDR` or `plenum up`. */
  readonly source: string
  readonly seal: SealStatus
  readonly details: Details
}

const NO_DETAILS_REASONS: Readonly<Record<Exclude<Details['kind'], 'known'>, string>> = {
  sealed: 'not available while the server is sealed',
  'no-token': 'set VAULT_TOKEN to a token that can read sys/plenum/status',
  denied: 'the token is invalid or is not allowed to read sys/plenum/status',
  'not-plenum': 'not a Plenum server (sys/plenum/status not found)',
}

export function statusText({ address, source, seal, details }: StatusReport, paint: Paint): string {
  const rows: (readonly [string, string])[] = [
    ['state', stateText(seal, paint)],
    ['unseal key', seal.initialized ? splitText(seal) : 'none yet'],
    ['store', seal.storageType ?? 'unknown'],
    ...(details.kind === 'known'
      ? knownRows(details.status, seal, paint)
      : [['API', `Vault ${seal.version}`] as const, ['details', paint.dim(NO_DETAILS_REASONS[details.kind])] as const]),
  ]
  const lines = table(rows, { colored: true }).map((line) => `  ${line}`)
  return [`plenum server status: ${visible(address)} (${source})`, '', ...lines].join('\n')
}

function stateText({ initialized, sealed, progress, threshold }: SealStatus, paint: Paint): string {
  if (!initialized) return paint.bad('not initialised')
  if (!sealed) return paint.good('unsealed')
  return paint.bad(progress === 0 ? 'sealed' : `sealed, ${progress} of ${threshold} shares provided`)
}

function splitText({ shares, threshold }: SealStatus): string {
  return shares === 1 ? 'one share' : `${shares} shares, threshold ${threshold}`
}

function knownRows(
  { version, started, uptimeSeconds, listeners, key, tokens, leases, audit }: ServerStatus,
  seal: SealStatus,
  paint: Paint,
): (readonly [string, string])[] {
  return [
    ['version', `Plenum ${visible(version)}, Vault API ${visible(seal.version)}`],
    ['uptime', `${spanText(uptimeSeconds)}, since ${isoSecond(started)}`],
    ...listeners.map((one, index) => [index === 0 ? 'listeners' : '', visible(one)] as const),
    ['key', `term ${key.term} since ${isoSecond(key.installed)}, ${counted(key.encryptions)} encryptions`],
    ['tokens', `${counted(tokens)} (${counted(leases)} with an expiry)`],
    ...(audit.length === 0
      ? [['audit', paint.warn('no audit device enabled: requests are not logged')] as const]
      : audit.flatMap((device) => deviceRows(device, paint))),
  ]
}

function deviceRows(device: AuditDeviceHealth, paint: Paint): (readonly [string, string])[] {
  const { path, type, place, stored, refused, failingSince, lastFailure, disk } = device
  const counts = `${counted(stored)} log ${stored === 1 ? 'entry' : 'entries'} stored, ${counted(refused)} refused`
  const reason = lastFailure === undefined ? '' : visible(lastFailure.reason)
  return [
    [`audit ${visible(path)}`, `${type} ${visible(place)}`],
    ['', failingSince === undefined ? counts : paint.bad(`failing since ${isoSecond(failingSince)}; ${counts}`)],
    ...(lastFailure === undefined ? [] : [['', `last failure ${isoSecond(lastFailure.time)}: ${reason}`] as const]),
    ...(disk === undefined ? [] : [['', diskText(disk, paint)] as const]),
  ]
}

function diskText({ free, reserve, held }: NonNullable<AuditDeviceHealth['disk']>, paint: Paint): string {
  const room = free === undefined ? 'free disk space unknown' : `${sizeText(free)} free on disk`
  const kept =
    held === undefined ? `warns below ${sizeText(reserve)}` : `${sizeText(held)} of ${sizeText(reserve)} reserved`
  const text = `${room}, ${kept}`
  return free === undefined || free < reserve ? paint.warn(text) : text
}

const UNITS = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB']

function sizeText(bytes: number): string {
  const power = bytes === 0 ? 0 : Math.min(UNITS.length - 1, Math.floor(Math.log2(bytes) / 10))
  return `${power === 0 ? bytes : (bytes / 1024 ** power).toFixed(1)} ${UNITS[power]}`
}

function spanText(seconds: number): string {
  const parts = [
    [Math.floor(seconds / 86_400), 'd'],
    [Math.floor(seconds / 3600) % 24, 'h'],
    [Math.floor(seconds / 60) % 60, 'min'],
    [seconds % 60, 's'],
  ] as const
  const first = parts.findIndex(([count]) => count > 0)
  if (first === -1) return '0 s'
  return parts
    .slice(first, first + 2)
    .map(([count, unit]) => `${count} ${unit}`)
    .join(' ')
}

function counted(count: number): string {
  return count.toLocaleString('en-US')
}

export function statusDocument({ address, seal, details }: StatusReport): object {
  const { initialized, sealed, threshold, shares, progress, version, storageType } = seal
  const document = {
    address,
    initialized,
    sealed,
    threshold,
    shares,
    progress,
    api_version: version,
    storage_type: storageType ?? null,
    ...(details.kind === 'known' ? detailsDocument(details.status) : { details: NO_DETAILS_REASONS[details.kind] }),
  }
  return withAliases(document, { api_version: 'apiVersion', storage_type: 'storageType' })
}

function detailsDocument(status: ServerStatus): object {
  const { version, started, uptimeSeconds, listeners, key, tokens, leases, audit } = status
  const document = {
    version,
    start_time: isoSecond(started),
    uptime_seconds: uptimeSeconds,
    listeners,
    key: { term: key.term, install_time: isoSecond(key.installed), encryptions: key.encryptions },
    tokens,
    leases,
    audit: audit.map(({ path, type, place, stored, refused, failingSince, lastFailure, disk }) => ({
      path,
      type,
      place,
      entries_stored: stored,
      entries_refused: refused,
      failing_since: failingSince === undefined ? null : isoSecond(failingSince),
      last_failure:
        lastFailure === undefined ? null : { time: isoSecond(lastFailure.time), reason: lastFailure.reason },
      disk:
        disk === undefined
          ? null
          : { free_bytes: disk.free ?? null, reserve_bytes: disk.reserve, reserve_held_bytes: disk.held ?? null },
    })),
  }
  return withAliases(document, {
    start_time: 'startedAt',
    uptime_seconds: 'uptimeSeconds',
    key: { install_time: 'installedAt' },
    audit: {
      entries_stored: 'entriesStored',
      entries_refused: 'entriesRefused',
      failing_since: 'failingSince',
      last_failure: 'lastFailure',
      disk: { free_bytes: 'freeBytes', reserve_bytes: 'reserveBytes', reserve_held_bytes: 'reserveHeldBytes' },
    },
  })
}
