/**
 * Starts uninitialised OpenBao or HashiCorp Vault nodes with TLS, from the files that `plenum cluster config` writes.
 * The nodes stop when the process that started them exits.
 */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type ConfigOptions, planClusterFiles, writeClusterFiles } from '../../src/features/cluster/configure.ts'
import { type ClusterFolder, requireClusterFolder, sealVariables } from '../../src/core/cluster/folder.ts'
import { type NodeProcess, startNode } from '../../src/features/cluster/node-process.ts'
import { loopbackNodes } from '../../src/features/cluster/local-cluster.ts'
import { freePort } from '../ports.helper.ts'
import { GO_SETTINGS, PROGRAMS } from './real-server.helper.ts'

export interface Nodes {
  /** The cluster folder, with its `path`, `caFile`, and each node's name and address. */
  readonly folder: ClusterFolder
  kill(name: string): Promise<void>
  /** Starts a node, unless it is already running. */
  start(name: string): Promise<void>
  /** Kills all nodes and removes their folder. */
  stop(): Promise<void>
}

/** Returns `--node` values that use free loopback ports. */
export async function freeNodes(count: number): Promise<string[]> {
  return loopbackNodes(count, await freePort(2 * count))
}

/** Starts nodes for the `prod` environment, in a temporary folder unless `options` has `dir` or `hub`. */
export async function startNodes(count: 1 | 3, options: Partial<ConfigOptions> = {}): Promise<Nodes> {
  const dir = options.dir ?? (options.hub === undefined ? mkdtempSync(join(tmpdir(), 'plenum-nodes-')) : undefined)
  const asked = { environment: 'prod', node: await freeNodes(count), ...options, dir }
  writeClusterFiles(await planClusterFiles(asked))
  const folder = requireClusterFolder(asked)
  const running = new Map<string, NodeProcess>()
  const nodes: Nodes = {
    folder,
    async kill(name) {
      await running.get(name)?.kill()
      running.delete(name)
    },
    async start(name) {
      if (!running.has(name))
        running.set(
          name,
          await startNode({
            program: PROGRAMS[folder.server],
            folder: realpathSync(join(folder.path, name)),
            env: { ...GO_SETTINGS, ...sealVariables(join(folder.path, name)) },
          }),
        )
    },
    async stop() {
      await Promise.all(folder.nodes.map(({ name }) => nodes.kill(name)))
      rmSync(folder.path, { recursive: true, force: true })
    },
  }
  await Promise.all(folder.nodes.map(({ name }) => nodes.start(name)))
  return nodes
}
