/**
 * `plenum cluster up` and `down`: runs the nodes of a cluster's folder on this machine. PIDs are reused, so a live PID
 * does not prove that a node is running. The process in the pid file must also have been started with that node's
 * configuration file.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync, realpathSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { type ClusterNode, isOnLoopback } from '../../core/cluster/description.ts'
import { CommandError, describeFailure, ProblemsError, usageError } from '../../base/findings/failure.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { shown } from '../../core/runtime/open-hub.ts'
import { freePorts } from '../../core/runtime/embedded/ports.ts'
import { checkClusterFiles } from './check-files.ts'
import { type ClusterFiles, planClusterFiles, previewClusterFiles, writeClusterFiles } from './configure.ts'
import { installedServer, requireProgram } from './find-program.ts'
import {
  type ClusterFolder,
  type ClusterOptions,
  readClusterFolder,
  readIfExists,
  requireClusterFolder,
  sealVariables,
} from '../../core/cluster/folder.ts'
import { configFlag, startNode } from './node-process.ts'
import { waitUntil } from '../../base/system/wait-until.ts'
import { processEnvOf, type ProcessEnvOptions } from '../../core/runtime/process-env.ts'
import { isAlive } from '../../base/system/proc.ts'

const FIRST_PORT = 8210
const TIMEOUT_MS = 60_000

export interface LocalClusterOptions extends ClusterOptions, ProcessEnvOptions {
  /** Names of nodes. Default: all. */
  readonly node?: readonly string[] | undefined
}

export interface LocalNode extends ClusterNode {
  /** Whether this command started or stopped the node. False if the node was already in the requested state. */
  readonly changed: boolean
}

export interface LocalCluster {
  readonly folder: ClusterFolder
  readonly isNew: boolean
  readonly nodes: readonly LocalNode[]
}

/**
 * Starts the nodes that are not running. If the cluster's folder does not exist, first creates one with three nodes on
 * loopback.
 */
export async function startRehearsal(options: LocalClusterOptions, observer: Observer): Promise<LocalCluster> {
  const planned = await planMissingFolder(options)
  const isNew = planned !== undefined
  if (isNew) writeClusterFiles(planned)
  const folder = requireClusterFolder(options)
  const chosen = choose(folder, options)
  warnOfProblems(options, observer)
  const processEnv = processEnvOf(options)
  const program = requireProgram(folder.server, processEnv)
  const results = await Promise.allSettled(
    chosen.map(async (node) => {
      const home = homeOf(folder, node)
      if (runningPid(folder, node) !== undefined) return { ...node, changed: false }
      await startNode({ program, folder: home, detached: true, env: sealVariables(home), processEnv })
      return { ...node, changed: true }
    }),
  )
  const problems = results.flatMap((one) => (one.status === 'rejected' ? describeFailure(one.reason).problems : []))
  if (problems.length > 0) throw new ProblemsError(problems)
  return { folder, isNew, nodes: results.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : [])) }
}

/** Returns the changes that `startRehearsal` would make. */
export async function previewStart(options: LocalClusterOptions, observer: Observer): Promise<string[]> {
  const planned = await planMissingFolder(options)
  const folder = planned === undefined ? requireClusterFolder(options) : { ...planned.cluster, path: planned.path }
  const stopped = choose(folder, options).filter(
    (node) => planned !== undefined || runningPid(folder, node) === undefined,
  )
  if (planned === undefined) warnOfProblems(options, observer)
  const program = requireProgram(folder.server, processEnvOf(options))
  return [
    ...(planned === undefined ? [] : previewClusterFiles(planned, options)),
    ...stopped.map(({ name, address }) => `start ${name} at ${address} with ${program}`),
  ]
}

/**
 * Plans a default cluster of three nodes on loopback. Returns undefined if the cluster's folder already exists, or if
 * the user passed --node.
 */
async function planMissingFolder(options: LocalClusterOptions): Promise<ClusterFiles | undefined> {
  if (options.node !== undefined || readClusterFolder(options) !== undefined) return undefined
  const env = processEnvOf(options)
  const server = installedServer(env)
  // Fail before the folder exists, because it would tie the cluster to a server that is not installed.
  requireProgram(server, env)
  return planClusterFiles({ ...options, server, node: await loopbackNodes(3, FIRST_PORT) })
}

/**
 * Reports configuration problems as warnings, so that the nodes can still start. Recovering from a lost root token
 * requires starting them with a setting that `cluster check` rejects.
 */
function warnOfProblems(options: LocalClusterOptions, observer: Observer): void {
  for (const { message, hint, code } of checkClusterFiles(options).problems) warn(observer, message, hint, code)
}

/** Returns the changes that `stopRehearsal` would make. */
export function previewStop(options: LocalClusterOptions): string[] {
  const folder = requireClusterFolder(options)
  return choose(folder, options).flatMap((node) => {
    const pid = runningPid(folder, node)
    if (pid !== undefined) return `stop ${node.name} (PID ${pid}), keeping its data`
    const file = join(homeOf(folder, node), 'server.pid')
    return existsSync(file) ? `remove the stale PID file ${shown(file)}` : []
  })
}

/** Stops the nodes without deleting their data. The leader transfers leadership before it exits. */
export async function stopRehearsal(options: LocalClusterOptions): Promise<LocalNode[]> {
  const folder = requireClusterFolder(options)
  return Promise.all(
    choose(folder, options).map(async (node) => {
      const pid = runningPid(folder, node)
      if (pid !== undefined) process.kill(pid, 'SIGTERM')
      // Not `runningPid`: a process loses its command line before it closes its files and ports.
      if (!(await waitUntil({ waitMs: TIMEOUT_MS, intervalMs: 50 }, () => pid === undefined || !isAlive(pid))))
        throw new CommandError('down-timeout', `${node.name} did not stop within ${TIMEOUT_MS / 1000} s`, {
          hint: `force it to stop with \`kill -9 ${pid}\`; no acknowledged write will be lost`,
        })
      rmSync(join(homeOf(folder, node), 'server.pid'), { force: true })
      return { ...node, changed: pid !== undefined }
    }),
  )
}

/** Addresses for `count` nodes, each with two free ports. */
export async function loopbackNodes(count: number, from: number): Promise<string[]> {
  const first = await freePorts(2 * count, from)
  return Array.from({ length: count }, (_, index) => `127.0.0.1:${first + 2 * index}`)
}

/** Returns the node's PID if Plenum started the node on this machine and it is still running. */
export function runningPid(folder: ClusterFolder, node: ClusterNode): number | undefined {
  const home = homeOf(folder, node)
  const pid = Number(readIfExists(join(home, 'server.pid')))
  return pid > 0 && commandLineOf(pid).includes(configFlag(home)) ? pid : undefined
}

function commandLineOf(pid: number): string {
  if (!existsSync('/proc/self')) return String(spawnSync('ps', ['-ww', '-o', 'args=', '-p', String(pid)]).stdout)
  // Not `readProcFile`: a node that this user may not inspect must not count as stopped.
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8')
  } catch (error) {
    if (error instanceof Error && 'code' in error && ['ENOENT', 'ESRCH'].includes(String(error.code))) return ''
    throw error
  }
}

function homeOf({ path }: ClusterFolder, { name }: ClusterNode): string {
  return join(realpathSync(path), name)
}

function choose({ path, nodes, platform }: ClusterFolder, { node: names }: LocalClusterOptions): ClusterNode[] {
  if (platform === 'compose' || !nodes.every(isOnLoopback))
    throw new CommandError(
      'cluster-not-local',
      `the nodes in ${shown(path)} must be started and stopped with ${platform}`,
      {
        hint: 'use a separate environment for a local test cluster, such as -e local',
      },
    )
  const unknown = names?.find((name) => !nodes.some((node) => node.name === name))
  if (unknown !== undefined)
    throw usageError(
      `the cluster has no node ${JSON.stringify(unknown)}`,
      `available nodes: ${nodes.map(({ name }) => name).join(', ')}`,
    )
  return nodes.filter(({ name }) => names?.includes(name) ?? true)
}
