/**
 * The temporary (scratch) server for a cluster snapshot: a single Vault or OpenBao node that exits with this process.
 * Its data is stored in a temporary folder, encrypted as in production.
 *
 * Invariant: the server changes nothing outside that folder. If any engine in the snapshot could change other systems,
 * the server must run in a sandbox. Audit devices, secret leases and the leader's address are always removed from the
 * snapshot first.
 */
import { join } from 'node:path'
import { scratchConfig } from '../../core/cluster/server-config.ts'
import {
  generateRoot,
  listSecrets,
  staticToken,
  type TokenProvider,
  type VaultClient,
  VaultError,
} from '../../vault/index.ts'
import { explainWrongShares, putIntoService, startNode } from '../cluster/index.ts'
import { type FoundCluster, openNode } from '../../core/cluster/nodes.ts'
import { readText } from '../../core/cluster/folder.ts'
import { endpointAt, openClient } from '../../core/runtime/endpoint.ts'
import type { Session } from '../../core/entries/find.ts'
import { ProblemsError } from '../../base/findings/failure.ts'
import { findStablePorts } from '../../core/runtime/embedded/ports.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import type { Fetched } from './find.ts'
import { initialiseFor, install, serveInstalled, singleNode } from './install.ts'
import { type BackupKeys, isUntestable, sharesOf, wrongShares } from './keys.ts'
import { isLeftOut } from './model/snapshot-keys.ts'
import { copyForSealCheck, copyWithout, type RaftSnapshot, readRaftSnapshot } from '../../core/backups/raft-snapshot.ts'
import { openSandbox } from './sandbox.ts'
import { inScratchFolder } from './scratch-folder.ts'
import { chooseProgram, requirePassive } from './scratch-program.ts'
import { configureScratchSeal } from './scratch-seal.ts'
import { tokensFor } from '../../core/runtime/connect.ts'
import { isLoginExpired } from '../../core/runtime/session-tokens.ts'
import { withClient } from '../../vault/with-client.ts'
import { BackupError, reasonOf } from '../../core/backups/errors.ts'

export async function withScratchNode<T>(
  session: Session,
  fetched: Fetched,
  keys: BackupKeys,
  work: (client: VaultClient) => Promise<T>,
): Promise<T> {
  const { backup } = fetched
  const { signal } = session
  const snapshot = await readRaftSnapshot(fetched.snapshot, backup.name)
  const storageKeys = snapshot.entries.map(({ key }) => key)
  const { server, path: program, mismatch } = chooseProgram(session, backup, storageKeys)
  return inScratchFolder(async (outer) => {
    // Name the folder `scratch`, because error messages use the folder's name as the server's name.
    const folder = join(outer, 'scratch')
    makePrivateFolder(folder)
    const { seal, env, access } = configureScratchSeal(session, backup, keys, folder)
    const port = await findStablePorts(2)
    const processEnv = session.env.all()
    const isolation =
      access === undefined
        ? `Plenum cannot determine which network addresses the ${backup.seal.type} seal connects to`
        : await openSandbox({ ...access, program, folder, port, processEnv, signal })
    if (typeof isolation === 'string')
      await requirePassive(session, backup, { keys: storageKeys, program, obstacle: isolation })
    const sandbox = typeof isolation === 'string' ? undefined : isolation
    let node
    let isServing = false
    try {
      const shares = backup.seal.type === 'shamir' ? await sharesOf(session, fetched, keys) : keys.shares
      writePrivateFile(join(folder, 'server.hcl'), scratchConfig(server, port, seal))
      const variables = { ...env, ...sandbox?.env, TMPDIR: folder }
      node = await startNode({ program: sandbox?.command ?? program, folder, env: variables, processEnv })
      const scratch = await scratchAt(session, port, sandbox?.socketPath)
      await restoreCopy(scratch, fetched, snapshot)
      await serveInstalled(scratch, backup, shares ?? [])
      const tokens = await logInToScratch(session, scratch, fetched, { ...keys, shares })
      isServing = true
      return await withClient(openClient(scratch.endpoint, tokens), work)
    } catch (error) {
      const failure =
        error instanceof ProblemsError
          ? notServed(backup.name, readText(join(folder, 'logs', 'server.log')), error)
          : error
      if (mismatch === undefined || isServing || signal.aborted || isUntestable(failure)) throw failure
      throw mismatch(reasonOf(failure))
    } finally {
      await node?.kill()
      sandbox?.close()
    }
  })
}

export async function restoreCopy(scratch: FoundCluster, fetched: Fetched, original: RaftSnapshot): Promise<void> {
  const first = await initialiseFor(scratch, fetched.backup)
  await putIntoService(scratch, async () => first.keys)
  const snapshot = await copyWithout(original, isLeftOut)
  const sealCheck = fetched.backup.seal.type === 'shamir' ? undefined : await copyForSealCheck(original)
  await install(scratch, { ...fetched, snapshot, sealCheck }, staticToken(first.rootToken))
}

export function notServed(name: string, log: string, error: ProblemsError): BackupError {
  const logged = log.match(/(?<=\[ERROR\] core: ).*/g) ?? []
  const why = [...new Set(logged)].slice(-4).join('; ') || error.message
  return new BackupError('backup-not-opened', `the temporary server failed to serve ${name}: ${why}`, error)
}

async function scratchAt(session: Session, port: number, socketPath: string | undefined): Promise<FoundCluster> {
  const address = `http://127.0.0.1:${port}`
  const endpoint = await endpointAt(address, 'the temporary server', { VAULT_NAMESPACE: session.endpoint.namespace })
  return singleNode(session, { ...endpoint, connection: { ...endpoint.connection, socketPath } })
}

/**
 * Logs in to the temporary server. Tries the credentials stored in the backup first, then the credentials that this
 * command is using. If both fail, generates a root token from the key shares.
 */
async function logInToScratch(
  session: Session,
  scratch: FoundCluster,
  { backup, snapshot, login }: Fetched,
  keys: BackupKeys,
): Promise<TokenProvider> {
  const { endpoint, mount } = session
  const logins = [
    ...(login === undefined
      ? []
      : [() => tokensFor(session, { as: 'backup', endpoint: scratch.endpoint, issued: login })]),
    () => tokensFor(session, { as: 'backup', endpoint }),
  ]
  for (const tryLogin of logins) {
    const tokens = tryLogin()
    try {
      await withClient(openClient(scratch.endpoint, tokens), (client) => listSecrets(client, mount, ''))
      return tokens
    } catch (error) {
      if (isLoginExpired(error)) continue
      if (!(error instanceof VaultError && ['vault-denied', 'vault-bad-request'].includes(error.code))) throw error
    }
  }
  const shares = await sharesOf(session, { backup, snapshot }, keys)
  const root = await withClient(openNode(scratch, scratch.endpoint.address), (client) =>
    generateRoot(client, 'generate-root', shares).catch(explainWrongShares),
  )
  if (root === undefined) throw wrongShares(backup)
  return staticToken(root)
}
