/**
 * Keeps a project working that has the `compose` environment of earlier releases. Its values go to the embedded store,
 * and the user promotes them. A fresh clone also needs keys for its own OpenBao.
 */
import { chmodSync, existsSync } from 'node:fs'
import { join } from 'node:path'
import { OLD_ENVIRONMENT } from '../model/environments.ts'
import { OLD_KEYS_VARIABLE } from '../model/vault-service.ts'
import { shellQuote } from '../../../airflow/index.ts'
import { writePrivateFile } from '../../../base/system/private-files.ts'
import { readText } from '../../../core/cluster/folder.ts'
import type { OpenHub } from '../../../core/runtime/open-hub.ts'
import { planComposeService, writeClusterFiles } from '../../cluster/index.ts'
import { oldKeysFolder } from './old-service.ts'
import type { Project } from '../project/project.ts'
import { commandLine } from '../../../base/findings/command-line.ts'

const CA_FILE = '.plenum/compose-ca.pem'

export interface OldEnvironment {
  readonly hub: OpenHub
  /** The folder with the service's keys. */
  readonly keys: string
  readonly address: string
  readonly caCertFile: string
  readonly write: () => void
  readonly next: readonly string[]
}

export function hasOldEnvironment({ deployment, draft }: Project, { hub, target }: OpenHub): boolean {
  return (
    target.kind === 'embedded' &&
    hub.environments.get(OLD_ENVIRONMENT)?.kind === 'remote' &&
    deployment.kind === 'compose' &&
    [...deployment.files, ...(deployment.included ?? [])].some((file) =>
      draft.read(file).includes(`/credentials/${OLD_ENVIRONMENT}/`),
    )
  )
}

/** `compose` is the `docker compose` prefix for the suggested commands. */
export async function findOldEnvironment(
  project: Project,
  hub: OpenHub,
  compose: string,
): Promise<OldEnvironment | undefined> {
  const declared = hub.hub.environments.get(OLD_ENVIRONMENT)
  if (declared?.kind !== 'remote' || !hasOldEnvironment(project, hub)) return undefined
  const dir = oldKeysFolder(hub, project.draft.variable(OLD_KEYS_VARIABLE))
  const planned = await planComposeService({ environment: OLD_ENVIRONMENT, dir, node: [declared.address] }, dir)
  const caCertFile = project.at(CA_FILE)
  return {
    hub: { ...hub, environment: OLD_ENVIRONMENT, target: declared },
    keys: dir,
    address: `https://openbao:${new URL(declared.address).port}`,
    caCertFile,
    write() {
      // Do not overwrite the files of a service that is already in use, because its owner may have edited them.
      if (!existsSync(join(dir, 'cluster.json'))) writeClusterFiles(planned)
      writePrivateFile(caCertFile, readText(join(dir, planned.cluster.caFile)))
      chmodSync(caCertFile, 0o644)
    },
    next: [
      `${compose} up -d --wait openbao`,
      commandLine(`login --admin --password-file ${shellQuote(join(dir, 'openbao/admin.password'))}`, OLD_ENVIRONMENT),
      `plenum promote --from ${hub.environment} --to ${OLD_ENVIRONMENT} --share-secrets --yes`,
      commandLine('up --yes', OLD_ENVIRONMENT),
      commandLine('credentials renew airflow', OLD_ENVIRONMENT),
    ],
  }
}
