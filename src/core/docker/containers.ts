/** Lists containers by their labels. Every command on the OpenBao service does, so this takes one process and no zod. */
import { resolve } from 'node:path'
import { parseRecord } from '../../base/json/record.ts'
import type { ComposeProject } from './project.ts'
import { type Docker, type DockerProblem, dockerProblem, runDocker } from './run.ts'

export interface Container {
  readonly id: string
  readonly isRunning: boolean
  readonly ports: readonly string[]
  /** Empty for a container that is not a Vault service. */
  readonly storeId: string
  readonly isTemporary: boolean
  /** Undefined unless Compose started the container from files. */
  readonly project: ComposeProject | undefined
}

export const LABELS = {
  store: 'plenum.store',
  temporary: 'plenum.temporary',
  name: 'com.docker.compose.project',
  folder: 'com.docker.compose.project.working_dir',
  files: 'com.docker.compose.project.config_files',
  envFiles: 'com.docker.compose.project.environment_file',
} as const

/** Returns the newest first. */
export async function listContainers(docker: Docker, label: string): Promise<Container[] | DockerProblem> {
  const labels = Object.entries(LABELS).map(([name, value]) => `"${name}":{{json (.Label "${value}")}}`)
  const format = `{ "id":{{json .ID}},"state":{{json .State}},"ports":{{json .Ports}},${labels.join(',')} }`
  const listed = await runDocker(docker, ['ps', '--all', `--filter=label=${label}`, `--format=${format}`])
  if (listed.failure !== undefined) return dockerProblem('docker ps', listed)
  return listed.stdout.split('\n').filter(Boolean).map(containerOf)
}

export function projectOf(label: (name: keyof typeof LABELS) => string): ComposeProject & { readonly name: string } {
  const folder = label('folder')
  const paths = (list: string): string[] => list.split(',').flatMap((file) => (file ? resolve(folder, file) : []))
  return { folder, name: label('name'), files: paths(label('files')), envFiles: paths(label('envFiles')) }
}

function containerOf(line: string): Container {
  const row = parseRecord(line) ?? {}
  const text = (name: string): string => (typeof row[name] === 'string' ? row[name] : '')
  return {
    id: text('id'),
    isRunning: text('state') === 'running',
    ports: text('ports').split(', '),
    storeId: text('store'),
    isTemporary: text('temporary') !== '',
    project: text('folder') === '' || text('files') === '' ? undefined : projectOf(text),
  }
}
