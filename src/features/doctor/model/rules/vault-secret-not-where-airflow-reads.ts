/** Checks that Vault secrets have the paths and fields that Airflow is configured to read. */
import { CONNECTION_FIELDS } from '../../../../airflow/index.ts'
import { foldersOf, prefixOf } from '../backends.ts'
import { isSample } from '../places.ts'
import type { Rule } from '../rule.ts'

const FIELDS: readonly string[] = [...CONNECTION_FIELDS, 'uri']

export const vaultSecretNotWhereAirflowReads: Rule = {
  code: 'vault-secret-not-where-airflow-reads',
  level: 'error',
  *check({ backends, vaultSecrets, hubFolders, readsVault }) {
    if (!readsVault) return
    const folders = backends.length > 0 ? backends.flatMap(foldersOf) : hubFolders
    if (folders.some((folder) => /[${]/.test(prefixOf(folder)))) return
    for (const { path, fields, at } of vaultSecrets) {
      if (typeof at !== 'string' && isSample(at)) continue
      const home = folders.find((folder) => path.startsWith(prefixOf(folder)))
      const [, kind, id] = /^[^$]*\/(connection|variable)s\/(.+)$/.exec(path) ?? []
      const meant = folders.find((folder) => folder.kind === kind)
      if (home === undefined) {
        if (meant !== undefined)
          yield { at, id: path, text: `the secret is at ${path}, but Airflow looks for it at ${prefixOf(meant)}${id}` }
      } else if (fields !== undefined && home.path !== '') {
        if (home.kind === 'variable' && !fields.includes('value'))
          yield { at, id: path, text: `the secret at ${path} must have a field named "value"` }
        if (
          home.kind === 'connection' &&
          !fields.includes('conn_uri') &&
          !fields.every((field) => FIELDS.includes(field))
        )
          yield {
            at,
            id: path,
            text: `the secret at ${path} must either have a conn_uri field or use only these fields: ${CONNECTION_FIELDS.join(', ')}`,
          }
      }
    }
    for (const folder of hubFolders) {
      const read = folders.filter(({ kind }) => kind === folder.kind).map(prefixOf)
      if (read.length > 0 && !read.includes(prefixOf(folder)))
        yield {
          at: folder.at,
          id: folder.kind,
          text: `Plenum stores ${folder.kind}s in ${prefixOf(folder)}, but Airflow reads them from ${read[0]}`,
        }
    }
  },
}
