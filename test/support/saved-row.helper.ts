/** Writes an entry as Airflow's writer copies a row, and as `plenum sync` did in earlier releases. */
import { sensitive } from '../../src/base/sensitive/index.ts'
import { marksOf } from '../../src/hub/index.ts'
import { readSecretVersions, writeCustomMetadata, writeSecret } from '../../src/vault/index.ts'

export async function saveRow(client, { hub, project, mount = 'secret' }, path: string, data: object): Promise<void> {
  const before = await readSecretVersions(client, mount, path)
  const over = before?.currentVersion ?? 0
  const version = String(over + 1)
  const digest = 'a'.repeat(64)
  await writeSecret(client, mount, path, sensitive(data), over)
  await writeCustomMetadata(client, mount, path, {
    ...(before?.customMetadata ?? marksOf({ hub, project, owner: undefined, source: 'sync' })),
    'plenum-version': version,
    'sync-version': version,
    'sync-digest': digest,
    [`sync-claim-${version}-${digest.slice(0, 16)}`]: digest,
  })
}
