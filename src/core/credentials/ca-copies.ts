/**
 * Keeps the copy of Vault's CA certificates that each role's folder has, so that the folder is all that a machine needs.
 *
 * Invariant: Plenum itself never trusts a copy in place of `ca_cert`. A copy may still have a CA that was replaced.
 */
import { existsSync, lchownSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { readStoredFile } from '../../base/text/index.ts'
import { servedTo } from '../cluster/served-certificate.ts'
import { type CredentialFiles, credentialFiles } from '../runtime/credential-files.ts'
import type { Endpoint } from '../runtime/endpoint.ts'
import { runPath } from '../runtime/run-folder.ts'

/** Some CA files also hold the CA's key, which no role may get. */
function withoutKeys(pem: string): string {
  return pem.replaceAll(/-----BEGIN [A-Z ]*PRIVATE KEY-----[^]*?-----END [A-Z ]*PRIVATE KEY-----\r?\n?/g, '')
}

export function writeCaCopy({ folder, authority }: CredentialFiles, pem: string | undefined): void {
  if (pem === undefined) return
  makePrivateFolder(folder)
  writePrivateFile(authority, withoutKeys(pem))
}

/**
 * Adds `next` to each copy that has `previous`, so that its holder works while the nodes change from one CA to the other.
 * `writeCaCopy` later leaves the new one alone. Returns the roles whose folders changed.
 */
export function addCaToCopies(hubFolder: string, environment: string, previous: string, next: string): string[] {
  const parent = join(runPath(hubFolder), 'credentials', environment)
  const roles = existsSync(parent) ? readdirSync(parent).sort() : []
  return roles.filter((role) => {
    const { authority, mounted } = credentialFiles(join(parent, role))
    const outdated = [authority, credentialFiles(mounted).authority].flatMap((file) => {
      const text = existsSync(file) ? readStoredFile(file).toString() : ''
      return text.includes(previous.trim()) && !text.includes(next.trim()) ? { file, text } : []
    })
    for (const { file, text } of outdated) {
      const { mode, uid, gid } = statSync(file)
      writePrivateFile(file, `${next.trimEnd()}\n${text}`, mode & 0o777)
      // Root may have given the folder to the user of a container.
      if (process.getuid?.() === 0) lchownSync(file, uid, gid)
    }
    return outdated.length > 0
  })
}

/** Whether the holder of this folder would refuse the certificate that Plenum accepts. It sends no request. */
export async function isCaCopyOutdated({ authority }: CredentialFiles, { connection }: Endpoint): Promise<boolean> {
  const { caCert, address, otherAddresses = [] } = connection
  if (caCert === undefined || !existsSync(authority)) return false
  const copy = readStoredFile(authority).toString()
  if (copy.includes(withoutKeys(caCert).trim())) return false
  for (const node of [address, ...otherAddresses])
    if ((await servedTo(connection, node)) !== undefined)
      return (await servedTo({ ...connection, caCert: copy }, node)) === undefined
  return false
}
