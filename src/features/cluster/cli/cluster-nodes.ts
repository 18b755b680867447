/** `plenum cluster config`, `export`, `check`, `up` and `down`: manage the cluster's files and its nodes on this machine. */
import { plural } from '../../../base/text/plural.ts'
import { checkClusterFiles } from '../check-files.ts'
import { planClusterFiles, previewClusterFiles, trustNewCa, writeClusterFiles } from '../configure.ts'
import { bundleDocument, readBundle } from '../host/bundle.ts'
import { hostOf, isOnLoopback } from '../../../core/cluster/description.ts'
import { environmentText, requireClusterFolder } from '../../../core/cluster/folder.ts'
import { previewStart, previewStop, startRehearsal, stopRehearsal } from '../local-cluster.ts'
import { ProblemsError, usageError } from '../../../base/findings/failure.ts'
import { shown } from '../../../core/runtime/open-hub.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { CheckFlags, ConfigFlags, ExportFlags, LocalFlags } from './options.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { commandLine, plenum } from '../../../base/findings/command-line.ts'
import { draftEnvironment } from '../declare-environment.ts'

export async function config(options: ConfigFlags, screen: Screen): Promise<number> {
  const planned = await planClusterFiles(options)
  const { cluster, files } = planned
  const where = shown(planned.path)
  const written = files.filter(({ change }) => change !== 'none').map(({ name }) => name)
  const replaced = files.filter(({ change }) => change === 'replaced').map(({ name }) => name)
  const edits = draftEnvironment(planned, options)
  const declaring = edits?.paths.map((path) => `environment ${options.environment} to ${shown(path)}`) ?? []
  if (options.dryRun === true) {
    const changes = [...previewClusterFiles(planned, options), ...declaring.map((one) => `add ${one}`)]
    return concludeDryRun(screen, changes, { folder: planned.path, cluster })
  }
  if (replaced.length > 0) {
    screen.sayAlways(
      [`these files in ${where} will be replaced (each is saved as NAME.before):`, ...replaced].join('\n  '),
    )
    if (!(await confirmOrFail({ question: 'Replace them?' }, options, screen))) return 1
  }
  writeClusterFiles(planned)
  screen.say(written.length === 0 ? `${where} is up to date` : `wrote ${plural(written.length, 'file')} in ${where}`)
  edits?.write()
  for (const one of declaring) screen.say(`added ${one}`)
  if (cluster.seal.kind === 'static' && written.includes(cluster.seal.keyFile))
    screen.warn(
      `the cluster's data and backups cannot be decrypted without the seal key ${where}/${cluster.seal.keyFile}`,
      'this file is not tracked by git, so keep a copy in a safe place',
    )
  if (options.newSealKey === true)
    screen.warn('the old seal key can still decrypt the data until every node has restarted with its new files')
  if (options.newCa === true)
    screen.warn(
      'clients that trust only the old ca.pem will fail to connect once the nodes use their new certificates',
      'first concatenate ca.pem and ca.pem.before, and give the result to clients; once all nodes use the new certificates, clients need only ca.pem',
    )
  const updated = replaced.includes(cluster.caFile) ? trustNewCa(options) : []
  if (updated.length > 0)
    screen.warn(
      `both the old and the new CA are now in the credential folders of these roles: ${updated.join(', ')}. Before you restart a node, copy each folder to the machines that use it`,
      `after all nodes have restarted, run ${plenum('up', options.environment)} to remove the old CA from the credential folders`,
    )
  screen.say(
    cluster.platform === 'compose'
      ? `to start the cluster, run \`docker compose up -d --wait\` in ${where}; the admin password is in openbao/admin.password`
      : cluster.nodes.every(isOnLoopback)
        ? `to start the nodes on this machine, run ${plenum('cluster up')}`
        : [
            'to install or update the nodes, run:',
            ...cluster.nodes.map(
              ({ name, address }) =>
                `${commandLine(`cluster export ${name}`, options.environment)} | ssh root@${hostOf(address)} plenum server install --from - --yes`,
            ),
          ].join('\n  '),
  )
  if (edits === undefined) {
    screen.say('plenum.yaml must have this environment:')
    screen.print(environmentText(requireClusterFolder(options), options))
  }
  screen.document({ folder: planned.path, cluster, written, replaced })
  return 0
}

export function exportNode(options: ExportFlags, screen: Screen, name: string): number {
  const bundle = readBundle(requireClusterFolder(options), name)
  if (screen.io.stdout.isTTY === true)
    throw usageError(
      'the bundle contains private keys, so it is not printed to a terminal',
      'pipe it to `ssh root@HOST plenum server install --from - --yes`',
    )
  const document = bundleDocument(bundle).reveal()
  screen.verbatim(JSON.stringify(document))
  screen.document(document)
  return 0
}

export function check(options: CheckFlags, screen: Screen, named: readonly string[]): number {
  const { files, problems } = checkClusterFiles(options, named)
  if (problems.length > 0) throw new ProblemsError(problems)
  screen.say(['no problems found in:', ...files].join('\n  '))
  screen.document({ files, errors: [] })
  return 0
}

export async function up(options: LocalFlags, screen: Screen): Promise<number> {
  if (options.dryRun === true) return concludeDryRun(screen, await previewStart(options, screen))
  const { folder, isNew, nodes } = await startRehearsal(options, screen)
  for (const { name, address, changed } of nodes)
    screen.say(`${name} ${changed ? 'started' : 'is already running'} at ${address}`)
  if (isNew) {
    screen.say(`add this to plenum.yaml, then run ${plenum('cluster init')}:`)
    screen.print(environmentText(folder, options))
  }
  screen.document({ folder: folder.path, caFile: folder.caFile, nodes })
  return 0
}

export async function down(options: LocalFlags, screen: Screen): Promise<number> {
  if (options.dryRun === true) return concludeDryRun(screen, previewStop(options))
  const nodes = await stopRehearsal(options)
  for (const { name, changed } of nodes)
    screen.say(`${name} ${changed ? 'stopped; its data was not deleted' : 'is not running'}`)
  screen.document({ nodes })
  return 0
}
