/** Refuses a policy change that would let Airflow read another application's entries in a project's folder `env`. */
import { mapBounded } from '../../base/concurrency/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { visible } from '../../base/sensitive/index.ts'
import { envFoldersOf } from '../../hub/access/env-var-rules.ts'
import { isMarkedFor } from '../../hub/formats/marks.ts'
import { listAllSecrets, readSecretVersions } from '../../vault/index.ts'
import { unlessDenied } from '../apply/index.ts'
import type { Actual, Desired } from '../plan/index.ts'
import type { ListTarget } from '../apply/env-var-lists.ts'
import { stateOf } from '../../vault/kv2-history.ts'

/** @throws {CommandError | VaultError} */
export async function requireOwnEnvFolders(
  { hub, client, signal }: ListTarget,
  desired: readonly Desired[],
  actual: readonly Actual[],
): Promise<void> {
  const { mount } = hub.vault
  const [before, after] = [grantedFolders(actual), grantedFolders(desired)]
  const isNew = (folder: string): boolean =>
    after.has(`${mount}/data/${folder}`) && !before.has(`${mount}/data/${folder}`)
  const declared = new Set(hub.entries.map(({ path }) => path))
  await mapBounded(envFoldersOf(hub, { kind: 'airflow' }).filter(isNew), client.pace, async (folder) => {
    const names = await unlessDenied(() => listAllSecrets(client, mount, folder, { concurrency: client.pace, signal }))
    for (const path of names === 'hidden' ? [] : names.map((name) => `${folder}/${name}`)) {
      const stored = declared.has(path) ? undefined : await readSecretVersions(client, mount, path, signal)
      if (stored?.versions.some((one) => stateOf(one) === 'kept') && !isMarkedFor(stored.customMetadata, hub.name))
        throw new CommandError(
          'plan-blocked',
          visible(`Airflow would be able to read ${path}, which is not this hub's`),
          {
            hint: `move it out of ${folder}, which is for environment variables`,
          },
        )
    }
  })
}

function grantedFolders(all: readonly (Desired | Actual)[]): Set<string> {
  const texts = all
    .flatMap((one) => (one.kind === 'policy' ? [one.settings['rules']] : []))
    .filter((one) => typeof one === 'string')
  return new Set(
    texts.flatMap((text) => [...text.matchAll(/^path "(.*\/env)\/\*"/gm)].flatMap(([, path]) => path ?? [])),
  )
}
