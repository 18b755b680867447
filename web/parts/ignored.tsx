/** Warns if the web UI ignored part of a project's catalog (its declarations, as stored in Vault). */
import { readIgnored } from '../vault/read-catalogs.ts'
import { useLoad } from './hooks.ts'
import { Notice } from './notices.tsx'

/**
 * Shows the warning for the project `vaultName`, or for all projects by default. Errors from loading the catalogs are
 * not shown here, because the screen also loads the catalogs and reports the same errors.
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
