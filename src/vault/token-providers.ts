/**
 * Token providers: where a client gets its token from.
 *
 * Invariant: however many requests are under way, a provider logs in once at a time, and a 403 leads to at most one new
 * login per token: a denial by policy must not turn into a login per request.
 */
import { type Sensitive, sensitive } from '../base/sensitive/index.ts'
import { readBytes, textWithGaps } from '../base/text/index.ts'
import { VaultUsageError } from './errors.ts'
import { LoginGuard } from './login-guard.ts'
import {
  type AppRoleCredentials,
  isToken,
  type LoginResult,
  type LoginTransport,
  loginPlatform,
  type PlatformCredentials,
} from './login.ts'

export interface TokenProvider {
  /** Returns the current token; logs in when needed. With an empty token the client sends none. */
  token(login: LoginTransport): Promise<Sensitive<string>>
  /**
   * Called after a 403, with the token `used` (the same object that `token()` returned). Returns whether another token
   * may do better. If so, the client gets it with `token()` and sends the request once more.
   */
  invalidate(used: Sensitive<string>): boolean
  /** Advice for a 403 that is specific to this login. */
  readonly deniedHint?: string | undefined
}

export const NO_TOKEN: Sensitive<string> = sensitive('')

/** Sends no token: for `sys/health`, `sys/init`, `sys/unseal` and their like. */
export const noToken: TokenProvider = { token: async () => NO_TOKEN, invalidate: () => false }

/** One token, as it is. Throws VaultUsageError when it cannot be one (a line break inside, say). */
export function staticToken(token: Sensitive<string>): TokenProvider {
  checkToken(token.reveal(), 'token')
  return { token: async () => token, invalidate: () => false }
}

/**
 * A token in a file that something else renews (Vault Agent's sink, `~/.vault-token`). The file is read when the token
 * is first needed, and again after a 403. If it has not changed by then, there is no better token.
 */
export function fileToken(path: string): TokenProvider {
  let held: Sensitive<string> | undefined
  return {
    token: async () => (held ??= readToken(path)),
    invalidate: (used) => {
      if (held !== used) return true
      const fresh = readToken(path)
      if (fresh.reveal() === used.reveal()) return false
      held = fresh
      return true
    },
  }
}

export interface AppRoleTokenOptions extends AppRoleCredentials {
  /** Unix ms. */
  readonly now: () => number
  /** Where to record a refused secret ID, so that a restarted process does not send it again. Default: in memory only. */
  readonly refusalFolder?: string | undefined
}

/**
 * Logs in with AppRole when the first request needs it, again before the token expires or its uses are spent, and
 * after a 403. Concurrent callers share one login. Credentials that Vault refused are not sent again for 16 minutes, so
 * that they cannot lock the role.
 */
export function appRoleToken(options: AppRoleTokenOptions): TokenProvider {
  const guard = new LoginGuard(options.now, options.refusalFolder)
  return new LoginTokens(options.now, (transport) => guard.logIn(transport, options))
}

export interface PlatformTokenOptions extends Omit<PlatformCredentials, 'jwt'> {
  /** The platform keeps a fresh token there, which is read for each login. */
  readonly tokenFile: string
  /** Unix ms. */
  readonly now: () => number
}

/** Like `appRoleToken`, with the token that the platform gives to this process. */
export function platformToken({ mount, role, tokenFile, now }: PlatformTokenOptions): TokenProvider {
  return new LoginTokens(now, (transport) => loginPlatform(transport, { mount, role, jwt: readToken(tokenFile) }))
}

/** The same with a token that is held in memory. */
export function issuedPlatformToken(credentials: PlatformCredentials, now: () => number): TokenProvider {
  return new LoginTokens(now, (transport) => loginPlatform(transport, credentials))
}

/**
 * Withholds `tokens` until `check` has passed. It runs again before a denied token is replaced, because the denial may
 * come from another server that has taken over the address.
 */
export function afterCheck(check: () => Promise<void>, tokens: TokenProvider): TokenProvider {
  let passed: Promise<void> | undefined
  return {
    deniedHint: tokens.deniedHint,
    async token(login) {
      await (passed ??= check().catch((error: unknown) => {
        passed = undefined
        throw error
      }))
      return tokens.token(login)
    },
    invalidate(used) {
      const hasAnother = tokens.invalidate(used)
      if (hasAnother) passed = undefined
      return hasAnother
    },
  }
}

/** How long before its end a token is replaced: a fifth of its life, at most this. */
const MAX_MARGIN_MS = 60_000

/** When a new token, got after a 403, is denied within this time too, the policy is the reason: do not log in again. */
const RELOGIN_PAUSE_MS = 30_000

interface HeldToken {
  readonly token: Sensitive<string>
  readonly issuedAt: number
  readonly refreshAt: number
  readonly replacesDenied: boolean
  usesLeft: number
}

class LoginTokens implements TokenProvider {
  readonly #now: () => number
  readonly #enter: (transport: LoginTransport) => Promise<LoginResult>
  #held: HeldToken | undefined
  #login: Promise<void> | undefined
  #denied = false

  constructor(now: () => number, enter: (transport: LoginTransport) => Promise<LoginResult>) {
    this.#now = now
    this.#enter = enter
  }

  async token(transport: LoginTransport): Promise<Sensitive<string>> {
    for (;;) {
      const held = this.#held
      if (held !== undefined && this.#now() < held.refreshAt && held.usesLeft > 0) {
        held.usesLeft -= 1
        return held.token
      }
      this.#login ??= this.#logIn(transport).finally(() => {
        this.#login = undefined
      })
      // One login may serve fewer callers than wait for it when its uses are limited, hence the loop.
      await this.#login
    }
  }

  invalidate(used: Sensitive<string>): boolean {
    const held = this.#held
    if (held?.token !== used) return true
    if (held.replacesDenied && this.#now() - held.issuedAt < RELOGIN_PAUSE_MS) return false
    this.#held = undefined
    this.#denied = true
    return true
  }

  async #logIn(transport: LoginTransport): Promise<void> {
    const issuedAt = this.#now()
    const { token, leaseSeconds, uses } = await this.#enter(transport)
    const life = leaseSeconds === 0 ? Number.POSITIVE_INFINITY : leaseSeconds * 1000
    const refreshAt = issuedAt + life - Math.min(MAX_MARGIN_MS, life / 5)
    const usesLeft = uses === 0 ? Number.POSITIVE_INFINITY : uses
    this.#held = { token, issuedAt, refreshAt, usesLeft, replacesDenied: this.#denied }
    this.#denied = false
  }
}

function readToken(path: string): Sensitive<string> {
  let text: string
  try {
    text = textWithGaps({ bytes: readBytes(path) }).trim()
  } catch (error) {
    const message = `the token file ${path} cannot be read; check its path and permissions`
    throw new VaultUsageError('vault-setting', path, message, error)
  }
  checkToken(text, path)
  return sensitive(text)
}

function checkToken(text: string, subject: string): void {
  if (isToken(text)) return
  const why = text === '' ? 'is empty' : 'holds spaces, line breaks or characters outside ASCII'
  throw new VaultUsageError('vault-setting', subject, `the token (${subject}) ${why}`)
}
