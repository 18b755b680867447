/** Formats credentials and renewal results as text. */
import { describeIssuer } from '../../../core/credentials/issuer.ts'
import { shown } from '../../../core/runtime/open-hub.ts'
import type { ListedCredential } from '../../../core/credentials/inventory.ts'
import type { RenewedCredentials } from '../renew.ts'
import { visible } from '../../../base/sensitive/index.ts'
import { ageOf } from '../../../terminal/age.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { table } from '../../../base/text/table.ts'
import { isoOrNull } from '../../../base/text/time.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export function credentialsText(credentials: readonly ListedCredential[], now: number): string {
  return table([
    ['NAME', 'KIND', 'OWNER', 'STATE', 'AGE', 'LAST USE', 'EXPIRES', 'ISSUED BY', 'WHERE'],
    ...credentials.map((one) => [
      one.name,
      one.kind,
      one.owner,
      one.state,
      ageOf(isoOrNull(one.createdAt), now),
      one.lastUsedAt === undefined ? '-' : `${ageOf(isoOrNull(one.lastUsedAt), now)} ago`,
      isoOrNull(one.expiresAt)?.slice(0, 10) ?? (one.accessor === undefined ? '-' : 'never'),
      one.kind === 'secret-id' ? describeIssuer(one) : '-',
      whereOf(one),
    ]),
  ]).join('\n')
}

function whereOf({ tokens, place, accessor }: ListedCredential): string {
  if (tokens !== undefined)
    return `auth/${tokens.mount}: ${tokens.type} tokens, TTL ${Math.ceil(tokens.ttlSeconds / 60)} min`
  if (place !== undefined) return place.startsWith('https:') ? place : shown(place)
  return accessor === undefined ? '' : `accessor ${accessor}`
}

export function printRenewal({ issued, kept, retired, waiting }: RenewedCredentials, screen: Screen): void {
  if (issued.length > 0)
    screen.say(`issued new credentials (copy them to the clients that use them): ${issued.join(', ')}`)
  if (kept.length > 0) screen.say(`credentials not yet due for renewal: ${kept.join(', ')}`)
  for (const role of retired) screen.say(`revoked the old secret ID of role ${role}, because Airflow has restarted`)
  for (const { role, why } of waiting)
    screen.warn(
      `the old secret ID of role ${role} has not been revoked: ${visible(why)}`,
      `once every client has the new secret ID (most need a restart; Plenum's backend and agent do not), run ${plenum(`credentials retire ${role}`)}`,
      'credentials-replaced',
    )
}
