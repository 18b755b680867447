/** Updates this folder's env files from Vault. */
import { join } from 'node:path'
import { describeFailure } from '../../base/findings/failure.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { type VaultClient, VaultError } from '../../vault/index.ts'
import { envFolderOf, serviceEnvFiles } from './compose-links.ts'
import { type Observer, warn } from './observer.ts'
import { type OpenHub, peekHub } from './open-hub.ts'
import { servesContainers } from './served.ts'
import { listedEnvs, readContainerEnv } from '../env-files/container-env.ts'
import { describeOutdated, exportsOf, hasExports } from './exported-env.ts'
import { readStoredFile } from '../../base/text/index.ts'
import { projectsLeftOut } from '../../hub/index.ts'
import { plenum } from '../../base/findings/command-line.ts'

const TIMEOUT_MS = 30_000

/** Returns what the services do not get. A file whose entries cannot be read stays as it is. */
export async function writeContainerEnvs(
  open: OpenHub,
  client: VaultClient,
  signal: AbortSignal,
): Promise<{ readonly service: string; readonly text: string }[]> {
  const found = []
  for (const env of servesContainers(open) ? listedEnvs(open.hub) : []) {
    const { service, file } = env
    try {
      const content = await readContainerEnv({ client, hub: open.hub, mount: open.hub.vault.mount, signal }, env)
      makePrivateFolder(envFolderOf(open))
      writePrivateFile(join(envFolderOf(open), file), content.text.reveal())
      found.push(...content.problems.map((text) => ({ service, text })))
    } catch (error) {
      if (!(error instanceof VaultError)) throw error
      found.push({ service, text: `the env file of service ${service} was not updated: ${error.message}` })
    }
  }
  return found
}

/** Names the variables that plenum.yaml no longer gives a service. Empties an unused file, which Compose may still require. */
export function withdrawVariables(open: OpenHub, observer: Observer): void {
  const { hub } = open
  // A project that failed to load keeps its files.
  if (!servesContainers(open) || hub.onlyFor !== undefined || projectsLeftOut(hub).size > 0) return
  const listed = new Map(listedEnvs(hub).map(({ file, variables }) => [file, variables.map(({ name }) => name)]))
  for (const file of serviceEnvFiles(open)) {
    const path = join(envFolderOf(open), file)
    const names = readStoredFile(path)
      .toString()
      .split('\n')
      .flatMap((line) => /^\w+(?==")/.exec(line)?.[0] ?? [])
    const gone = names.filter((name) => listed.get(file)?.includes(name) !== true)
    if (gone.length > 0)
      warn(
        observer,
        `${file} no longer has ${gone.join(', ')}`,
        'a running container keeps the value until `docker compose up -d`',
      )
    if (!listed.has(file)) writePrivateFile(path, '')
  }
}

/** Runs after a command has changed entries. Only warns, because the change itself has succeeded. */
export async function refreshEnvFiles(before: OpenHub, client: VaultClient, observer: Observer): Promise<void> {
  if (!servesContainers(before) && !hasExports(before)) return
  // The command may have edited plenum.yaml.
  const hub = peekHub(before.hub, { environment: before.environment, processEnv: before.env.all() })
  if (hub === undefined) return
  const session = { ...before, hub, client, signal: AbortSignal.timeout(TIMEOUT_MS) }
  const hint = `run ${plenum('status', before.environment)}`
  try {
    for (const { text } of await writeContainerEnvs(session, client, session.signal)) warn(observer, text, hint)
    for (const file of exportsOf(session)) {
      const outdated = await describeOutdated(session, file)
      if (outdated !== undefined) warn(observer, outdated.message, outdated.hint)
    }
  } catch (error) {
    warn(observer, `env files may be outdated: ${describeFailure(error).problems[0]?.message}`, hint)
  }
}
