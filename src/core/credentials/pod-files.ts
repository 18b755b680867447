/**
 * Maintains the folder from which a role's Kubernetes Secret is created. It contains the AppRole credentials and the
 * client certificate in the format that pods read. The folder is created on request, and each credential renewal
 * updates it.
 */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { type BackendOptions, backendKwargs, POD_FILES } from '../../airflow/index.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { readStoredFile } from '../../base/text/index.ts'
import type { CredentialFiles, Credentials } from '../runtime/credential-files.ts'

/** Returns the options with the certificate paths changed to their locations in a pod. */
export function inPod<T extends BackendOptions>(options: T): T {
  const at = (file: string | undefined, name: string): string | undefined => file && `${POD_FILES.folder}/${name}`
  return {
    ...options,
    caCert: at(options.caCert, POD_FILES.ca),
    clientCert: at(options.clientCert, POD_FILES.clientCert),
  }
}

export function writePodFolder(
  files: CredentialFiles,
  options: BackendOptions,
  credentials: Credentials | undefined,
): void {
  makePrivateFolder(files.pod)
  const write = (name: string, text: string | undefined): void =>
    text === undefined ? rmSync(join(files.pod, name), { force: true }) : writePrivateFile(join(files.pod, name), text)
  write(POD_FILES.kwargs, credentials && backendKwargs({ ...inPod(options), ...credentials }).reveal())
  write(POD_FILES.clientCert, options.clientCert && readStoredFile(files.certificate).toString())
}
