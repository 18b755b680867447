/**
 * Creates the sign-in link that `plenum ui` opens. Each environment's Vault wraps a token, and the wrapping tokens
 * go in the fragment of a single-use link that is valid for one minute:
 *
 *   /ui/sign-in[?env=<selected>]#wrap=<for the selected environment>[&wrap.<other>=…]
 *
 * Every user of the machine could read the link if it were on the browser's command line. The browser therefore opens a
 * private file that redirects to the link.
 *
 * Invariant: Plenum never logs in to a remote environment that was not selected with `-e`.
 */
import { createHash, timingSafeEqual } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describeFailure } from '../../base/findings/failure.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { wrapData } from '../../vault/index.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import { writePrivateFile } from '../../base/system/private-files.ts'
import type { EnvironmentVault, Vaults } from './environment-vault.ts'
import { withLogin, withoutConsent } from './login.ts'

const VALID_SECONDS = 60

export interface HandOver {
  readonly link: Sensitive<string>
  /** An HTML file with mode 0600 that redirects to the link. The file is removed when the link expires. */
  readonly file: string
  /** The environments that the link signs in to. */
  readonly environments: readonly string[]
}

export interface PendingSignIn extends HandOver {
  hasLent(token: string): boolean
  removeFile(): void
}

export interface SignInTarget {
  readonly origin: string
  /** The environment that the server was started for. */
  readonly environment: string
  /** Where to write the file. Default: the system's temporary folder. */
  readonly folder?: string
}

/**
 * Returns the Vaults to sign in to: the selected environment first, then each environment whose embedded server has
 * data on this machine.
 */
export function vaultsToSignIn(vaults: Vaults, chosen: string): EnvironmentVault[] {
  const all = [...vaults.values()]
  const isChosen = ({ hub }: EnvironmentVault): boolean => hub.environment === chosen
  return [...all.filter(isChosen), ...all.filter((one) => !isChosen(one) && one.describe().store === 'exists')]
}

/**
 * Creates the sign-in link. If the login to an environment fails, that environment is skipped with a warning. Returns
 * undefined if all logins fail.
 */
export async function handOver(
  vaults: Vaults,
  chosen: string,
  target: SignInTarget,
  { observer, signal }: OperationOptions,
): Promise<PendingSignIn | undefined> {
  const results = await Promise.all(
    vaultsToSignIn(vaults, chosen).map((vault) =>
      wrapLogin(vault, chosen, signal).catch((error: unknown) => {
        signal.throwIfAborted()
        for (const { code, message, hint } of describeFailure(error).problems)
          if (code !== 'token-missing')
            warn(observer, `not signed in to ${vault.hub.environment}: ${message}`, hint, code)
        return []
      }),
    ),
  )
  const logins = results.flat()
  if (logins.length === 0) return undefined
  const fragment = new URLSearchParams(
    logins.map(({ env, wrapped }): [string, string] => [env === chosen ? 'wrap' : `wrap.${env}`, wrapped.reveal()]),
  )
  const link = sensitive(`${signInAddress(target, chosen)}#${fragment.toString()}`)
  return {
    link,
    environments: logins.map(({ env }) => env),
    ...writeRedirect(link, target.folder),
    hasLent: (token) => logins.some(({ lent }) => lent !== undefined && timingSafeEqual(lent, digest(token))),
  }
}

export function signInAddress({ origin, environment }: SignInTarget, chosen: string): string {
  return `${origin}/ui/sign-in${chosen === environment ? '' : `?env=${encodeURIComponent(chosen)}`}`
}

/** @throws {CommandError | VaultError} */
function wrapLogin(vault: EnvironmentVault, chosen: string, signal: AbortSignal) {
  const env = vault.hub.environment
  return vault.use(({ hub, server }) =>
    withLogin({ hub: env === chosen ? hub : withoutConsent(hub), server }, signal, async (login, client) => {
      const [token, isLent] = [login.token.reveal(), login.isLent]
      const wrapped = await wrapData(client, sensitive({ token, isLent }), VALID_SECONDS, signal)
      return { env, wrapped: wrapped.token, lent: isLent ? digest(token) : undefined }
    }),
  )
}

function writeRedirect(link: Sensitive<string>, parent = tmpdir()): Pick<PendingSignIn, 'file' | 'removeFile'> {
  const folder = mkdtempSync(join(parent, 'plenum-ui-'))
  const file = join(folder, 'sign-in.html')
  const refresh = `<meta http-equiv="refresh" content="0; url=${link.reveal().replaceAll('&', '&amp;')}">`
  writePrivateFile(file, `<!doctype html>\n<meta charset="utf-8">\n<title>Plenum</title>\n${refresh}\n`)
  const removeFile = (): void => rmSync(folder, { recursive: true, force: true })
  setTimeout(removeFile, VALID_SECONDS * 1000).unref()
  return { file, removeFile }
}

function digest(token: string): Buffer {
  return createHash('sha256').update(token).digest()
}
