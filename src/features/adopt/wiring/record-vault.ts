/**
 * Records Vault's CA and namespace in the project, so that pods get the same settings whoever runs adopt.
 *
 * Invariant: the shell's CA is used only for a release that has no Vault settings yet.
 */
import { rootCertificates } from 'node:tls'
import { certificatesIn } from '../../../airflow/ca-text.ts'
import { CommandError, usageError } from '../../../base/findings/failure.ts'
import type { Json } from '../../../base/sensitive/index.ts'
import { isInside } from '../../../base/system/programs.ts'
import type { AirflowEndpoint } from '../../../core/credentials/airflow-files.ts'
import { podEndpoint } from '../../../core/kubernetes/pod-endpoint.ts'
import { isRecorded } from '../../../core/runtime/consent-records.ts'
import { type Endpoint, endpointOf } from '../../../core/runtime/endpoint.ts'
import type { Observer } from '../../../core/runtime/observer.ts'
import { HUB_FILE, type OpenHub } from '../../../core/runtime/open-hub.ts'
import { vaultRequest } from '../../../core/runtime/vault-consent.ts'
import { valueAt } from '../../../hub/value.ts'
import { refersToPlenumFile } from '../../../sources/clean-up/backend-reach.ts'
import { readClusterId } from '../../../vault/cluster-id.ts'
import { VaultError } from '../../../vault/index.ts'
import { projectFiles } from '../../doctor/index.ts'
import { backendSettings } from '../model/chart/chart-backend.ts'
import { chartValues } from '../model/chart/chart-files.ts'
import { withEnvironment } from '../model/environments.ts'
import type { Project } from '../project/project.ts'
import { saveProbeConsent } from './record-location.ts'
import { jsonObjectOf, POD_FILES } from '../../../airflow/index.ts'

export interface VaultRecord {
  /** How pods connect to Vault. */
  readonly endpoint: AirflowEndpoint
  /** Drafts what plenum.yaml lacks of `endpoint`. @throws {NotEditable} */
  draft(): void
  /** The consent to use a Vault includes its CA. This extends it to a recorded CA that the user supplied. */
  keepConsent(observer: Observer): void
}

export function caFileOf({ environment }: Pick<OpenHub, 'environment'>): string {
  return `vault-ca-${environment}.pem`
}

/** @throws {CommandError | VaultError} */
export async function planVaultRecord(project: Project, hub: OpenHub): Promise<VaultRecord> {
  const own = await endpointOf(hub)
  const declared = podEndpoint(hub, own)
  const wired = wiredSettings(chartValues(project.draft, project.deployment), declared)
  requireDeclared(hub, own, declared, wired)
  const isOpen = declared.caCertFile === undefined
  const ca = isOpen ? (wired === undefined ? await caOfShell(hub, own, declared) : wired.ca) : undefined
  const text = `${ca}\n`
  const connection = { ...declared.connection, ...(isOpen && { caCert: ca && text }) }
  const set = (key: string, value: string): void =>
    project.draft.write(HUB_FILE, withEnvironment(project.draft.read(HUB_FILE), [hub.environment, 'vault', key], value))
  return {
    endpoint: { ...declared, connection },
    draft() {
      const { namespace } = declared
      if (namespace !== undefined && hub.target.kind === 'remote' && hub.target.namespace === undefined)
        set('namespace', namespace)
      if (ca !== undefined) set('ca_cert', draftCaFile(project, hub, text))
      for (const note of notesOnCa(project, own, { ...declared, connection }))
        project.draft.remarks.push({ where: 'ca_cert', text: note })
    },
    keepConsent(observer) {
      const request = vaultRequest(hub, [declared.address, ...(connection.otherAddresses ?? [])])
      if (ca !== undefined && wired === undefined && isRecorded(hub.config, request))
        saveProbeConsent(hub, { ...request, detail: text }, observer)
    },
  }
}

interface Wired {
  /** Whether the pods do not verify Vault with the public CAs. */
  readonly needsCa: boolean
  readonly hasClientCert: boolean
  readonly ca: string | undefined
  /** Undefined with AppRole, whose kwargs are in a Secret. */
  readonly kwargs: ReturnType<typeof jsonObjectOf>
}

/** Returns the settings that Plenum wrote earlier, unless they are for another address. */
function wiredSettings(values: Json, { address, airflowAddress }: AirflowEndpoint): Wired | undefined {
  const settings = backendSettings(values)
    .map(({ value }) => value)
    .filter(refersToPlenumFile)
  const kwargs = settings.map(jsonObjectOf).find((one) => one !== undefined)
  const isOurs = kwargs === undefined || [address, airflowAddress].some((one) => one === kwargs['url'])
  if (settings.length === 0 || !isOurs) return undefined
  const held = ['extraConfigMaps', 'airflowPodAnnotations']
    .flatMap((key) => Object.entries(valueAt(values, [key]) ?? {}))
    .flatMap(([name, value]: [string, Json]) => (name.startsWith('plenum') ? [valueAt(value, ['data']) ?? value] : []))
  const ca = certificatesIn(
    held
      .filter((one) => typeof one === 'string')
      .join('\n')
      .replaceAll(/^ +/gm, ''),
  )
  const mentions = (file: string): boolean => settings.some((one) => one.includes(`${POD_FILES.folder}/${file}`))
  const needsCa = mentions(POD_FILES.ca) || kwargs?.['verify'] === false
  return { needsCa, hasClientCert: mentions(POD_FILES.clientCert), ca, kwargs }
}

/** Stops if pods may need a setting that only the shell has, and that adopt cannot record. */
function requireDeclared(hub: OpenHub, own: Endpoint, declared: AirflowEndpoint, wired: Wired | undefined): void {
  const place = `environments.${hub.environment}.vault in ${HUB_FILE}`
  const kwargs = wired?.kwargs
  const isDeclared = hub.target.kind === 'remote' && hub.target.namespace !== undefined
  const namespace = isDeclared || kwargs === undefined ? declared.namespace : kwargs['namespace']
  if (namespace !== own.namespace)
    throw usageError(
      "this command would use a different Vault namespace than the release's pods",
      `unset VAULT_NAMESPACE, and declare the right namespace under ${place}`,
    )
  const needsCertificate = kwargs === undefined ? own.connection.clientCert !== undefined : wired?.hasClientCert
  if (needsCertificate === true && declared.connection.clientCert === undefined)
    throw usageError(
      `pods get a client certificate only from ${HUB_FILE}, which declares none`,
      `set client_cert and client_key under ${place}. If Vault needs no client certificate, unset VAULT_CLIENT_CERT and VAULT_CLIENT_KEY`,
    )
  const needsCa = declared.caCertFile !== undefined || (wired?.needsCa === true && wired.ca === undefined)
  if (needsCa && certificatesIn(declared.connection.caCert) === undefined)
    throw new CommandError('vault-setting', "the pods need Vault's CA, but the project has no readable file with it", {
      hint: `commit the CA certificate, and set ca_cert under ${place}`,
    })
  if (
    own.connection.skipVerify === true &&
    kwargs === undefined &&
    wired !== undefined &&
    !(wired.ca ?? declared.caCertFile)
  )
    throw usageError(
      'pods do not get VAULT_SKIP_VERIFY',
      `unset it. If Vault has a private CA, set ca_cert under ${place}`,
    )
}

/** Returns the CA through which this machine trusts Vault, or undefined if Vault needs none. */
async function caOfShell(hub: OpenHub, own: Endpoint, declared: AirflowEndpoint): Promise<string | undefined> {
  const { address, airflowAddress = address } = declared
  if (![address, airflowAddress].some((one) => one.startsWith('https:'))) return undefined
  const given = certificatesIn(own.connection.caCert)
  if (given !== undefined && own.connection.skipVerify !== true) return given
  // NODE_EXTRA_CA_CERTS is often for something else, such as a proxy.
  const extra = hub.env.get('NODE_EXTRA_CA_CERTS')
  for (const ca of new Set([given, undefined, certificatesIn(extra && hub.files.read(extra)?.toString())]))
    if (await isSignedBy(own, ca ?? rootCertificates.join('\n'))) return ca
  throw new CommandError(
    'vault-tls',
    "pods could not verify Vault's certificate with a public CA or with one that you supplied",
    {
      hint: "set VAULT_CACERT to the CA's PEM file. For a forwarded port, set VAULT_TLS_SERVER_NAME instead of VAULT_SKIP_VERIFY",
    },
  )
}

async function isSignedBy({ connection }: Endpoint, caCert: string): Promise<boolean> {
  try {
    await readClusterId({ ...connection, caCert, skipVerify: false, cluster: undefined })
    return true
  } catch (error) {
    if (error instanceof VaultError && error.code === 'vault-tls') return false
    throw error
  }
}

function draftCaFile({ draft, folder, env }: Project, hub: OpenHub, text: string): string {
  const file = caFileOf(hub)
  if (!['', text].includes(draft.read(file)))
    throw usageError(
      `cannot record Vault's CA, because ${file} has other contents`,
      `remove the file, or set environments.${hub.environment}.vault.ca_cert in ${HUB_FILE}`,
    )
  draft.write(file, text)
  if (projectFiles(folder, env.all()).isIgnored(file)) draft.addLine('.gitignore', `!/${file}`)
  return file
}

function* notesOnCa(project: Project, own: Endpoint, { caCertFile, connection }: AirflowEndpoint): Generator<string> {
  const { folder, env } = project
  if (caCertFile && (!isInside(folder, caCertFile) || projectFiles(folder, env.all()).isIgnored(caCertFile)))
    yield 'the file is ignored by git or is outside the project, so other clones may not have it'
  const used = own.address.startsWith('https:') ? certificatesIn(own.connection.caCert) : undefined
  if (used !== undefined && used !== certificatesIn(connection.caCert))
    yield `pods do not get the CA from your shell. To change their CA, use ca_cert in ${HUB_FILE}`
}
