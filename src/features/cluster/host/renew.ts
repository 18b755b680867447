/** Renews the certificate of the server on this host. It runs from a timer, and before the server starts. */
import { CommandError } from '../../../base/findings/failure.ts'
import { writePublicFile } from '../../../base/system/public-files.ts'
import { waitUntil } from '../../../base/system/wait-until.ts'
import { hostPathsOf } from '../../../core/cluster/host-paths.ts'
import { isSame } from '../../../core/cluster/served-certificate.ts'
import { isUnitActive, runSystem } from '../../../core/systemd/host.ts'
import {
  type CertificateOptions,
  currentCertificate,
  expiryOf,
  expiryProblems,
  type RenewedCertificates,
} from '../renew-certificates.ts'
import { requireLocalNode, servedLocally } from './local-node.ts'

export interface RenewedLocally extends RenewedCertificates {
  /** False if the server is stopped, so that only its file was checked. */
  readonly isRunning: boolean
}

/** @throws {CommandError} */
export async function renewInstalled(options: CertificateOptions): Promise<RenewedLocally> {
  const { force = false, wait = 60_000, signal, preview } = options
  const local = requireLocalNode()
  const { folder, node, unit } = local
  const files = hostPathsOf(folder.server)
  const { stored, certificate } = await currentCertificate(folder, node, files, { force, isOnHost: true })
  if (certificate !== stored) {
    if (preview === undefined) writePublicFile(files.certificate, certificate)
    else preview(`renew the certificate in ${files.certificate}`)
  }
  const isRunning = await isUnitActive(unit)
  const polling = { waitMs: wait, intervalMs: 200, signal }
  const read = () => servedLocally(local)
  // A server that has only just started does not handle SIGHUP yet.
  const served = isRunning ? await waitUntil(polling, read, (one) => one !== 'silent') : undefined
  const isStale = served !== undefined && !isSame(served, certificate)
  if (isStale && preview !== undefined) preview(`reload ${unit}`)
  else if (isStale) {
    if (served !== 'silent') await runSystem('systemctl', 'reload', unit)
    if (served === 'silent' || !(await waitUntil(polling, async () => isSame(await read(), certificate))))
      throw new CommandError('cluster-certificate-not-served', `${unit} is not serving ${files.certificate}`, {
        hint: `see \`journalctl -u ${unit}\``,
      })
  }
  return {
    nodes: [{ name: node.name, renewed: isStale || certificate !== stored, expiresAt: expiryOf(certificate) }],
    problems: expiryProblems(node, certificate),
    isRunning,
  }
}
