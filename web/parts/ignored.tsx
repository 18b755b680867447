/**
 * Warns if the web UI ignored part of a project's catalog. The catalog is a copy in Vault of the project's declarations
 * from plenum.yaml.
 */
import { readIgnored } from '../vault/read-catalogs.ts'
import { useLoad } from './hooks.ts'
import { Notice } from './notices.tsx'

/**
 * Shows which parts of a catalog were ignored. `vaultName` selects one project, and the default is all projects. If the
 * catalogs fail to load, the surrounding screen shows the error.
 */
export function Ignored({ env, vaultName }: { env: string; vaultName?: string | undefined }) {
  const { value = [] } = useLoad(() => readIgnored(env), [env])
  return (
    <>
      {[...value].map(
        ([name, text]) =>
          (vaultName ?? name) === name && (
            <Notice key={name} tone="warn">
              <span>{text}</span>
            </Notice>
          ),
      )}
    </>
  )
}
