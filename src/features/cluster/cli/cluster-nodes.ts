/** `plenum cluster config`, `check`, `up` and `down`: the cluster's files, and its nodes on this machine. */
import { checkClusterFiles } from '../check-files.ts'
import { planClusterFiles, trustNewCa, writeClusterFiles } from '../configure.ts'
import { environmentText, requireClusterFolder } from '../../../core/cluster/folder.ts'
import { startRehearsal, stopRehearsal } from '../local-cluster.ts'
import { ProblemsError } from '../../../base/findings/failure.ts'
import { shown } from '../../../core/runtime/open-hub.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { CheckFlags, ConfigFlags, LocalFlags } from './options.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'

export async function config(options: ConfigFlags, screen: Screen): Promise<number> {
  const planned = await planClusterFiles(options)
  const { cluster, files } = planned
  const where = shown(planned.path)
  const written = files.filter(({ change }) => change !== 'none').map(({ name }) => name)
  const replaced = files.filter(({ change }) => change === 'replaced').map(({ name }) => name)
  if (replaced.length > 0) {
    screen.insist([`in ${where}, this replaces, and keeps as NAME.before:`, ...replaced].join('\n  '))
    if (!(await confirmOrFail({ question: 'Replace them?' }, options, screen))) return 1
  }
  writeClusterFiles(planned)
  screen.say(written.length === 0 ? `${where} is up to date` : `wrote ${written.length} of the files in ${where}`)
  if (cluster.seal.kind === 'static' && written.includes(cluster.seal.keyFile))
    screen.warn(
      `neither data nor backups open without ${where}/${cluster.seal.keyFile}`,
      'git ignores it: keep a copy in a safe place',
    )
  if (options.newSealKey === true)
    screen.warn('the old seal key opens the data until every node has restarted with its new files')
  if (options.newCa === true)
    screen.warn(
      'clients that have only the old ca.pem fail once the nodes have their new files',
      'give them ca.pem and ca.pem.before as one file first, and ca.pem alone afterwards',
    )
  const updated = replaced.includes(cluster.caFile) ? trustNewCa(options) : []
  if (updated.length > 0)
    screen.warn(
      `the folders of ${updated.join(', ')} now trust the old and the new CA: copy them to their machines before you restart a node`,
      `afterwards, \`plenum up -e ${options.environment}\` removes the old CA from them`,
    )
  screen.say(
    cluster.platform === 'compose'
      ? `start it with \`docker compose up -d --wait\` in ${where}; the password of admin is in openbao/admin.password`
      : `each node's folder goes to /opt/${cluster.server} on its machine; \`plenum cluster up\` runs nodes on loopback`,
  )
  screen.say('plenum.yaml needs:')
  screen.print(environmentText(requireClusterFolder(options), options))
  screen.document({ folder: planned.path, cluster, written, replaced })
  return 0
}

export function check(options: CheckFlags, screen: Screen, named: readonly string[]): number {
  const { files, problems } = checkClusterFiles(options, named)
  if (problems.length > 0) throw new ProblemsError(problems)
  screen.say(['nothing to refuse in:', ...files].join('\n  '))
  screen.document({ files, errors: [] })
  return 0
}

export async function up(options: LocalFlags, screen: Screen): Promise<number> {
  const { folder, isNew, nodes } = await startRehearsal(options, screen)
  for (const { name, address, changed } of nodes)
    screen.say(`${name} ${changed ? 'started' : 'runs already'} at ${address}`)
  if (isNew) {
    screen.say('put this into plenum.yaml, then run `plenum cluster init`:')
    screen.print(environmentText(folder, options))
  }
  screen.document({ folder: folder.path, caFile: folder.caFile, nodes })
  return 0
}

export async function down(options: LocalFlags, screen: Screen): Promise<number> {
  const nodes = await stopRehearsal(options)
  for (const { name, changed } of nodes) screen.say(`${name} ${changed ? 'stopped; its data stays' : 'is not running'}`)
  screen.document({ nodes })
  return 0
}
