/**
 * `plenum cluster renew`. Certificates are renewed first, because logging in fails on a node whose certificate has
 * expired.
 */
import { describeFailure, usageError } from '../../base/findings/failure.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import type { CredentialOptions } from '../../core/credentials/holdings.ts'
import { renewCredentials, type RenewedCredentials } from '../credentials/index.ts'
import { readClusterFolder, requireClusterFolder } from '../../core/cluster/folder.ts'
import { type CertificateOptions, type RenewedCertificates, renewCertificates } from './renew-certificates.ts'

export interface RenewOptions extends CertificateOptions {
  readonly dir?: string | undefined
  readonly only?: 'certificates' | 'credentials' | undefined
}

export interface Renewal extends RenewedCertificates {
  readonly credentials?: RenewedCredentials
}

/**
 * Renews certificates and then credentials. If the cluster has no folder, skips the certificates. If one of the two
 * steps fails, the other still runs.
 */
export async function renewCluster(hub: OpenHub, options: RenewOptions & CredentialOptions): Promise<Renewal> {
  const { only, dir, deploy, force } = options
  if (only === 'credentials' && (deploy ?? force) !== undefined)
    throw usageError(
      '--force and --deploy apply only to certificates',
      'omit --force and --deploy when you pass --only credentials',
    )
  const read = (only ?? dir ?? deploy ?? force) === undefined ? readClusterFolder : requireClusterFolder
  const folder = only === 'credentials' ? undefined : read({ hub: hub.hub.folder, environment: hub.environment, dir })
  const done =
    folder === undefined
      ? { nodes: [], problems: [] }
      : await renewCertificates(folder, { processEnv: hub.env.all(), ...options })
  if (only === 'certificates') return done
  try {
    return { ...done, credentials: await renewCredentials(hub, options) }
  } catch (error) {
    return { ...done, problems: [...done.problems, ...describeFailure(error).problems] }
  }
}
