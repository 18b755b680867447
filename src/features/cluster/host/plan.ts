/** Plans `plenum server install`: reads the host, and rejects whatever would fail or lose something. Changes nothing. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { usageError } from '../../../base/findings/failure.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { logRotation } from '../../../core/cluster/deployment.ts'
import { type ClusterDescription, portOf } from '../../../core/cluster/description.ts'
import { readIfExists } from '../../../core/cluster/folder.ts'
import { HOST_CLUSTER_FOLDER, HOST_FOLDER, hostPathsOf } from '../../../core/cluster/host-paths.ts'
import { builtInServerError } from '../../../core/systemd/built-in-server.ts'
import { isUnitActive, requireFreePort, requireSystemdHost, SYSTEM_PATH, unfit } from '../../../core/systemd/host.ts'
import { changeOf, describeInstallation, type Installation } from '../../../core/systemd/installation.ts'
import {
  AUDIT_GROUP,
  type InstalledServer,
  readInstalledServer,
  UNSEAL_SHARES_FILE,
} from '../../../core/systemd/installed-server.ts'
import { findProgram } from '../../../base/system/programs.ts'
import { serverTitle } from '../find-program.ts'
import { type Bundle, parseBundle, readBundle } from './bundle.ts'
import { configToInstall, type PresentFiles, requireSameNode, tlsToInstall } from './keep.ts'
import { layoutOf } from './layout.ts'
import { installedNodeOf } from './local-node.ts'
import { type HostSettings, settingsOf, withoutSecrets } from './settings.ts'
import { requireRunnerApart } from '../../../core/hosts/runner.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export interface ServerPlan {
  readonly server: ClusterDescription['server']
  readonly address: string
  readonly installation: Installation
  readonly changes: readonly string[]
  /** The new configuration and units, without secrets. */
  readonly texts: readonly { readonly path: string; readonly text: string }[]
  readonly warnings: readonly { readonly message: string; readonly hint: string }[]
}

/** `exported` is the output of `plenum cluster export`. Without it, the host's node is reinstalled. @throws {CommandError} */
export async function planServer(exported: Sensitive<string> | undefined): Promise<ServerPlan> {
  const given = exported && parseBundle(exported)
  await requireSystemdHost('ProtectHome=yes')
  requireRunnerApart('server')
  // A built-in server that was installed by hand has no record.
  if (existsSync(join(HOST_FOLDER, 'server.hcl'))) throw builtInServerError()
  const installed = readInstalledServer()
  const bundle = given ?? installedBundle(installed)
  const { server } = bundle.cluster
  if (installed !== undefined && installed.server !== server)
    throw unfit(`this host already has ${installed.server}.service`, 'use one host for each server')
  await requireOwnUnit(server, installed !== undefined)

  const paths = hostPathsOf(server)
  const files = presentFiles(server)
  const installedConfig = readIfExists(join(HOST_CLUSTER_FOLDER, bundle.node.name, 'server.hcl'))
  requireSameNode(bundle, files)
  const config = configToInstall(bundle, { ...files, installedConfig })
  const settings = settingsOf(config, paths)
  requireAddress(bundle, settings)
  const tls = await tlsToInstall(bundle, files)
  return complete(bundle, settings, layoutOf(bundle, { config, tls }), [
    ...configWarnings(bundle, config, files),
    ...warningIf(
      bundle.cluster.tls === 'given' && tls.certificate !== bundle.file('node.pem'),
      `keeping ${paths.certificate}, which is newer than the certificate from --tls-from`,
      'to use the older certificate, move this file away first',
    ),
  ])
}

function installedBundle(installed: InstalledServer | undefined): Bundle {
  if (installed === undefined)
    throw usageError('missing --from <file>', `pass the output of ${plenum('cluster export NODE')}`)
  const { folder, node } = installedNodeOf(installed)
  return readBundle(folder, node.name)
}

function presentFiles(server: ClusterDescription['server']): PresentFiles {
  const paths = hostPathsOf(server)
  const config = readIfExists(paths.config)
  return {
    config,
    nodeId: config && settingsOf(config, paths).nodeId,
    ca: readIfExists(paths.ca),
    certificate: readIfExists(paths.certificate),
    key: readIfExists(paths.key),
    sealKey: readIfExists(join(paths.home, 'seal.key')),
  }
}

/** Checks that the server's program exists, and that its unit does not belong to some other installation. */
async function requireOwnUnit(server: ClusterDescription['server'], isInstalled: boolean): Promise<void> {
  const { config } = hostPathsOf(server)
  const unit = `${server}.service`
  const program = server === 'vault' ? 'vault' : 'bao'
  if (findProgram(program, { PATH: SYSTEM_PATH }) === undefined)
    throw unfit(`\`${program}\` was not found in ${SYSTEM_PATH}`, `install ${serverTitle(server)} for all users`)
  if (isInstalled) return
  const text = readIfExists(`/etc/systemd/system/${unit}`)
  const isOurs = text?.includes(`WorkingDirectory=/opt/${server}\n`) === true
  if ((text !== undefined && !isOurs) || (!existsSync(config) && (await isUnitActive(unit))))
    throw unfit(
      `${unit} exists, but does not use ${config}`,
      `move its configuration to ${config} and change the unit, or stop and remove the unit`,
    )
}

/** Checks that an edited configuration still serves the node's certificate at the node's address. */
function requireAddress({ cluster, node }: Bundle, { listener }: HostSettings): void {
  const { config, certificate } = hostPathsOf(cluster.server)
  if (listener.certificate === certificate && listener.port === portOf(node.address)) return
  throw unfit(
    `${config} has no listener on port ${portOf(node.address)} with the certificate ${certificate}`,
    'restore that listener; you may add others. To change the port or the certificate, export the node again',
  )
}

function warningIf(isSo: boolean, message: string, hint: string): ServerPlan['warnings'] {
  return isSo ? [{ message, hint }] : []
}

function configWarnings({ cluster, file }: Bundle, config: string, present: PresentFiles): ServerPlan['warnings'] {
  const path = hostPathsOf(cluster.server).config
  if (config !== file('server.hcl'))
    return [{ message: `keeping your edits in ${path}`, hint: 'to get the generated file, move yours away first' }]
  if (present.config === undefined || present.config === config) return []
  return [{ message: `${path} will be replaced`, hint: `the current file is saved as ${path}.before` }]
}

async function complete(
  { cluster, node }: Bundle,
  settings: HostSettings,
  layout: Installation,
  warnings: ServerPlan['warnings'],
): Promise<ServerPlan> {
  const { server } = cluster
  const paths = hostPathsOf(server)
  const unit = `${server}.service`
  const isRunning = await isUnitActive(unit)
  const current = isRunning ? readIfExists(paths.config) : undefined
  const { host, port } = settings.listener
  if (!isRunning || (current !== undefined && settingsOf(current, paths).listener.port !== port))
    for (const one of [port, port + 1])
      await requireFreePort(host, one, 'stop the program that uses the port, or choose another port')

  // logrotate would also read a saved copy of its file, so an existing file stays.
  const rotation = { path: `/etc/logrotate.d/${server}`, mode: 0o644, text: logRotation(cluster) }
  const isRotated = existsSync(rotation.path)
  const installation = {
    ...layout,
    folders: [...layout.folders, ...(isRotated ? [] : [{ path: '/etc/logrotate.d', mode: 0o755 }])],
    files: [...layout.files, ...(isRotated ? [] : [rotation])],
  }
  const unsealsItself = cluster.seal.kind !== 'shamir' || existsSync(UNSEAL_SHARES_FILE)
  return {
    server,
    address: node.address,
    installation,
    changes: [...(await describeInstallation(installation)), `let group ${AUDIT_GROUP} read ${paths.logs}/`],
    texts: installation.files.flatMap((file) => {
      const { path, text } = file
      const isShown = typeof text === 'string' && !/\.(?:pem|json)$/.test(path) && changeOf(file) !== 'keep'
      return isShown ? { path, text: withoutSecrets(text) } : []
    }),
    warnings: [
      ...warnings,
      ...warningIf(
        isRunning && !unsealsItself,
        'the restart seals the server',
        `it serves no secrets until the key holders run ${plenum('cluster unseal')}`,
      ),
      ...warningIf(
        findProgram('logrotate', { PATH: SYSTEM_PATH }) === undefined,
        'logrotate is not installed, so the audit log will grow without limit',
        'install logrotate',
      ),
    ],
  }
}
