/**
 * Decides when a node's certificate is renewed, and when it is reported. Both thresholds shrink with a short lifetime,
 * so that a certificate is always renewed before it would be reported. Pure.
 */
import { X509Certificate } from 'node:crypto'
import { plenum } from '../../base/findings/command-line.ts'

const DAY_MS = 86_400_000

/** Apple's clients reject a certificate that is valid for more than 825 days. */
export const CERTIFICATE_SECONDS = { min: 180, max: 71_280_000 } as const

export const renewalHint = (): string =>
  `run ${plenum('cluster renew')}; on a host that \`plenum server install\` set up, see \`journalctl -u plenum-certificate\``

interface Issuer {
  readonly certificateSeconds?: number | undefined
}

/** In Unix ms. */
export interface Validity {
  readonly createdAt: number
  readonly expiresAt: number
}

export function validityOf(certificate: string | Buffer): Validity {
  const { validFrom, validTo } = new X509Certificate(certificate)
  return { createdAt: Date.parse(validFrom), expiresAt: Date.parse(validTo) }
}

/** Returns the lifetime of a new certificate, in ms. */
export function lifetimeOf({ certificateSeconds }: Issuer): number {
  return certificateSeconds === undefined ? 365 * DAY_MS : certificateSeconds * 1000
}

export function isRenewalDue(issuer: Issuer, { expiresAt }: Validity, now: number): boolean {
  return expiresAt - now < Math.min(60 * DAY_MS, lifetimeOf(issuer) / 2)
}

/** Returns how often a host checks its certificate. */
export function checkSecondsOf(issuer: Issuer): number {
  return Math.round(Math.min(DAY_MS / 2, lifetimeOf(issuer) / 10) / 1000)
}

/** Checks whether a certificate expires within `withinMs`, and also within a sixth of its lifetime. */
export function isExpiring({ createdAt, expiresAt }: Validity, now: number, withinMs: number = 14 * DAY_MS): boolean {
  return expiresAt - now < Math.min(withinMs, (expiresAt - createdAt) / 6)
}

/** Follows the node's name in a certificate that its host issued, so that other machines leave the renewal to the host. */
export const SELF_RENEWED = ' (renewed by its host)'

export function isSelfRenewed(certificate: string | Buffer): boolean {
  return new X509Certificate(certificate).subject.endsWith(SELF_RENEWED)
}
