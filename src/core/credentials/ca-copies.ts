/**
 * Maintains a copy of Vault's CA certificates in each role's folder, so that a client machine needs only that folder.
 *
 * Invariant: Plenum itself never trusts a copy instead of `ca_cert`, because a copy may still contain a CA that was
 * replaced.
 */
import { existsSync, lchownSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { readStoredFile } from '../../base/text/index.ts'
import { acceptedCertificate } from '../cluster/served-certificate.ts'
import { type CredentialFiles, credentialFiles } from '../runtime/credential-files.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import { runPath } from '../runtime/run-folder.ts'

/**
 * Removes private keys from a PEM string. Some CA files also contain the CA's key, which must not be given to any role.
 */
function withoutKeys(pem: string): string {
  return pem.replaceAll(/-----BEGIN [A-Z ]*PRIVATE KEY-----[^]*?-----END [A-Z ]*PRIVATE KEY-----\r?\n?/g, '')
}

export function writeCaCopy({ folder, caFile }: CredentialFiles, pem: string | undefined): void {
  if (pem === undefined) return
  makePrivateFolder(folder)
  writePrivateFile(caFile, withoutKeys(pem))
}

/**
 * Adds the CA `next` to every role's CA file in which the CA `previous` appears. Clients then keep working while the
 * nodes switch CAs. A later call to `writeCaCopy` removes `previous`. Returns the roles whose folders changed. In a dry
 * run, returns the roles whose folders would change.
 */
export function addCaToCopies(
  hubFolder: string,
  environment: string,
  previous: string,
  next: string,
  isDryRun = false,
): string[] {
  const parent = join(runPath(hubFolder), 'credentials', environment)
  const roles = existsSync(parent) ? readdirSync(parent).sort() : []
  return roles.filter((role) => {
    const { caFile, mounted } = credentialFiles(join(parent, role))
    const outdated = [caFile, credentialFiles(mounted).caFile].flatMap((file) => {
      const text = existsSync(file) ? readStoredFile(file).toString() : ''
      return text.includes(previous.trim()) && !text.includes(next.trim()) ? { file, text } : []
    })
    if (isDryRun) return outdated.length > 0
    for (const { file, text } of outdated) {
      const { mode, uid, gid } = statSync(file)
      writePrivateFile(file, `${next.trimEnd()}\n${text}`, mode & 0o777)
      // Preserve the file's owner, because root may have made a container's user the owner.
      if (process.getuid?.() === 0) lchownSync(file, uid, gid)
    }
    return outdated.length > 0
  })
}

/**
 * Checks whether a client that uses this folder's CA copy would reject the server certificate that Plenum accepts. Only
 * TLS handshakes are performed.
 */
export async function isCaCopyOutdated({ caFile }: CredentialFiles, { connection }: Endpoint): Promise<boolean> {
  const { caCert, address, otherAddresses = [] } = connection
  if (caCert === undefined || !existsSync(caFile)) return false
  const copy = readStoredFile(caFile).toString()
  if (copy.includes(withoutKeys(caCert).trim())) return false
  for (const node of [address, ...otherAddresses])
    if ((await acceptedCertificate(connection, node)) !== undefined)
      return (await acceptedCertificate({ ...connection, caCert: copy }, node)) === undefined
  return false
}
