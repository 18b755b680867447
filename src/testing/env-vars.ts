/** Reads and sets the variables under `env_vars` by name. `client` must have the root token. */
import { sensitive } from '../base/sensitive/index.ts'
import { envVarsOf } from '../hub/env-vars.ts'
import { assembleData, flattenData, type Hub, type RolePurpose, splitFieldPath } from '../hub/index.ts'
import { readSecret, type VaultClient } from '../vault/index.ts'
import { textAtKeys } from '../vault/listed-variables.ts'
import { type EntryData, invalidSecret } from './secrets.ts'
import { putSecrets } from './seed.ts'
import { envVarsNamed } from '../hub/pages.ts'

/** `value` is null if the entry lacks the field. With `isFile`, a program expects the path of a file with the value. */
export type TestEnvVars = Record<string, { readonly value: string | null; readonly isFile: boolean }>

export async function readEnvVars(client: VaultClient, hub: Hub, purpose: RolePurpose): Promise<TestEnvVars> {
  const variables: TestEnvVars = {}
  for (const { name, path, field, isFile } of envVarsOf(hub, purpose)) {
    const value = textAtKeys(await dataAt(client, hub, path), splitFieldPath(field))
    variables[name] = { value: value?.reveal() ?? null, isFile }
  }
  return variables
}

/** Changes the field behind each name, and keeps the entry's other fields. */
export async function putEnvVars(client: VaultClient, hub: Hub, values: Record<string, string>): Promise<void> {
  for (const [name, value] of Object.entries(values)) {
    const listed = envVarsNamed(hub, name)
    if (listed.length === 0) throw invalidSecret(name, 'not listed under env_vars in plenum.yaml')
    for (const { entry, field } of listed) {
      const fields = new Map(flattenData(entry.kind, await dataAt(client, hub, entry.path)))
      await putSecrets(
        client,
        hub,
        new Map([[entry.path, assembleData(entry.kind, fields.set(field, sensitive(value)))]]),
      )
    }
  }
}

async function dataAt(client: VaultClient, { vault }: Hub, path: string): Promise<EntryData> {
  const read = await readSecret(client, vault.mount, path)
  return read.kind === 'found' ? read.data : sensitive({})
}
