/** Says what was ignored in the catalogs of an environment. */
import { readIgnored } from '../vault/read-catalogs.ts'
import { useLoad } from './hooks.ts'
import { Notice } from './notices.tsx'

/** For a screen that has read the catalogs, and so reports their failures itself. Default: of every project. */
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
