/**
 * Renews the nodes' certificates, one node at a time.
 *
 * Each run compares the certificate that a node serves with the certificate in the node's folder. An interrupted run
 * can therefore resume without any saved progress. The private key stays the same, so a renewal atomically replaces a
 * single file. A node that `plenum server install` set up renews its own certificate, and is left alone while it does.
 */
import { join } from 'node:path'
import { type ClusterNode, hostOf, isOnLoopback, namesOf } from '../../core/cluster/description.ts'
import { CommandError, describeFailure, type Problem } from '../../base/findings/failure.ts'
import { shown } from '../../core/runtime/open-hub.ts'
import { writePublicFile } from '../../base/system/public-files.ts'
import {
  isExpiring,
  isRenewalDue,
  isSelfRenewed,
  type Validity,
  validityOf,
} from '../../core/cluster/certificate-lifetime.ts'
import { type ClusterFolder, readIfExists } from '../../core/cluster/folder.ts'
import { when } from '../../core/cluster/members.ts'
import { readExistingKeyFile, requireUsable } from './key-files.ts'
import { certificateFault, isNewer, issueForNode } from './node-certificates.ts'
import { runningPid } from './local-cluster.ts'
import { isSame, type Served, servedCertificate } from '../../core/cluster/served-certificate.ts'
import { run } from '../../base/system/run.ts'
import { waitUntil } from '../../base/system/wait-until.ts'
import type { PreviewOptions } from '../../core/runtime/preview.ts'
import { processEnvOf, type ProcessEnvOptions } from '../../core/runtime/process-env.ts'
import { proxyOf } from '../../vault/proxy.ts'
import { commandLine, plenum } from '../../base/findings/command-line.ts'

/** OpenBao checks for new certificate files every 30 s. */
const TIMEOUT_MS = 60_000
const DEPLOY_MS = 600_000

export interface CertificateOptions extends ProcessEnvOptions, PreviewOptions {
  readonly force?: boolean | undefined
  /** A shell command that copies one node's certificate to its machine. */
  readonly deploy?: string | undefined
  /** How long to wait for a node to serve its new certificate, in milliseconds. */
  readonly wait?: number | undefined
  readonly signal?: AbortSignal | undefined
}

export interface RenewedCertificates {
  /** The nodes that are up to date: each serves the certificate that is stored in its folder, or a newer one. */
  readonly nodes: { readonly name: string; readonly renewed: boolean; readonly expiresAt: string }[]
  readonly problems: Problem[]
}

export async function renewCertificates(
  folder: ClusterFolder,
  options: CertificateOptions,
): Promise<RenewedCertificates> {
  const result: RenewedCertificates = { nodes: [], problems: [] }
  try {
    for (const node of folder.nodes) await renewNode(folder, node, options, result)
  } catch (error) {
    // Stop at the first failure, so that the same failure does not affect the other nodes.
    if (!(error instanceof CommandError)) throw error
    result.problems.push(...describeFailure(error).problems)
  }
  return result
}

async function renewNode(
  folder: ClusterFolder,
  node: ClusterNode,
  options: CertificateOptions,
  { nodes, problems }: RenewedCertificates,
): Promise<void> {
  const { force = false, deploy, wait = TIMEOUT_MS, signal, preview } = options
  signal?.throwIfAborted()
  const { name, address } = node
  const home = join(folder.path, name)
  const served = await servedBy(folder, node, options)
  const file = join(home, 'node.pem')
  const own = force ? undefined : renewedByNode(served, file)
  if (own !== undefined) {
    nodes.push({ name, renewed: false, expiresAt: new Date(own.expiresAt).toISOString() })
    return
  }
  const files = { certificate: file, key: join(home, 'node.key') }
  const { stored, certificate } = await currentCertificate(folder, node, files, { force, isOnHost: false })
  if (certificate !== stored) {
    if (preview === undefined) {
      writePublicFile(`${file}.before`, stored)
      writePublicFile(file, certificate)
    } else preview(`renew the certificate of ${name} in ${shown(file)}`)
  }
  const code = 'cluster-certificate-not-served'
  if (served === 'silent') {
    problems.push({
      code,
      message: `${name} is not responding at ${address}`,
      hint: 'start the node, then run this again',
    })
    return
  }
  if (!isSame(served, certificate)) {
    const pid = runningPid(folder, node)
    const message = `${name} is not serving the certificate ${shown(file)}`
    if (deploy === undefined && pid === undefined && !isOnLoopback(node) && folder.platform !== 'compose') {
      problems.push({
        code,
        message,
        hint: `run \`${commandLine(`cluster export ${name}`)} | ssh root@${hostOf(address)} plenum server install --from - --yes\`, after which the node renews its certificate itself; or pass --deploy with a command that copies it`,
      })
      return
    }
    if (preview !== undefined) {
      if (deploy !== undefined) preview(`run the --deploy command for ${name}`)
      else if (pid !== undefined) preview(`send SIGHUP to ${name} (PID ${pid}), so that it loads its certificate`)
      else preview(`wait for ${name} to load its certificate`)
      return
    }
    if (deploy !== undefined) await runDeploy(deploy, node, home, processEnvOf(options))
    else if (pid !== undefined) process.kill(pid, 'SIGHUP')
    const isServed = async () => isSame(await servedBy(folder, node, options), certificate)
    if (!(await waitUntil({ waitMs: wait, intervalMs: 200, signal }, isServed)))
      throw new CommandError(code, message, { hint: "check the node's log; the remaining nodes were not changed" })
  }
  nodes.push({ name, renewed: !isSame(served, certificate), expiresAt: expiryOf(certificate) })
  problems.push(...expiryProblems(node, certificate))
}

/** Returns the validity of the served certificate, if it is far from expiry and makes the copy in `file` obsolete. */
function renewedByNode(served: Served, file: string): Validity | undefined {
  if (typeof served === 'string') return undefined
  const own = validityOf(served.raw)
  const isOwn = isSelfRenewed(served.raw) || isNewer(served.raw, readIfExists(file) ?? '')
  return isOwn && !isExpiring(own, Date.now()) ? own : undefined
}

export function expiryOf(certificate: string): string {
  return new Date(validityOf(certificate).expiresAt).toISOString()
}

export function expiryProblems({ name }: ClusterNode, certificate: string): Problem[] {
  return when(
    isExpiring(validityOf(certificate), Date.now()),
    'cluster-certificate-unusable',
    `the certificate of node ${name} expires at ${expiryOf(certificate)}; Plenum cannot renew certificates issued by your own CA`,
    `pass a new certificate with ${plenum('cluster config --tls-from FOLDER')}, then run this again`,
  )
}

/**
 * Returns the certificate in the node's file (`stored`) and the one that the node should serve (`certificate`). If
 * renewal is due and Plenum manages the CA, `certificate` is newly issued. Otherwise it equals `stored`.
 */
export async function currentCertificate(
  folder: ClusterFolder,
  node: ClusterNode,
  files: { readonly certificate: string; readonly key: string },
  { force, isOnHost }: { readonly force: boolean; readonly isOnHost: boolean },
): Promise<{ stored: string; certificate: string }> {
  const key = readExistingKeyFile(files.key)
  const tls = { certificate: readExistingKeyFile(files.certificate), key, ca: readExistingKeyFile(folder.caFile) }
  const isDue =
    force ||
    certificateFault(tls, namesOf(folder, node)) !== undefined ||
    isRenewalDue(folder, validityOf(tls.certificate), Date.now())
  const certificate =
    isDue && folder.tls === 'own'
      ? await issueForNode(
          folder,
          node,
          { certificate: tls.ca, key: readExistingKeyFile(join(folder.path, 'ca.key')) },
          key,
          isOnHost,
        )
      : tls.certificate
  requireUsable(folder, node, { ...tls, certificate })
  return { stored: tls.certificate, certificate }
}

function servedBy({ caFile }: ClusterFolder, { address }: ClusterNode, options: CertificateOptions): Promise<Served> {
  return servedCertificate(address, { ca: readExistingKeyFile(caFile) }, proxyOf(processEnvOf(options)))
}

async function runDeploy(
  command: string,
  { name, address }: ClusterNode,
  home: string,
  inherited: NodeJS.ProcessEnv,
): Promise<void> {
  const env = { ...inherited, PLENUM_NODE: name, PLENUM_NODE_HOST: hostOf(address), PLENUM_NODE_FOLDER: home }
  const options = { env, stdout: 'ignore', stderr: 'inherit', timeoutMs: DEPLOY_MS } as const
  const { failure, status, signal, startError } = await run('/bin/sh', ['-c', command], options)
  if (failure === undefined) return
  const message = `the --deploy command for ${name} failed with ${status ?? signal ?? startError?.code}`
  throw new CommandError('cluster-certificate-not-served', message, {
    hint: 'fix the command and run this again; the remaining nodes were not changed',
  })
}
