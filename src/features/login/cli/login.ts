/** `plenum login`: selects the login method, prompts for credentials and reports who is logged in. */
import { CommandError, usageError } from '../../../base/findings/failure.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { describeHolder } from '../../../core/runtime/identity.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import type { LoginMethod, SavedSession } from '../../../core/runtime/saved-session.ts'
import { type LoginTarget, passwordSession } from '../../../core/runtime/new-session.ts'
import { ADMINISTRATORS, DEFAULT_ADMIN, type Hub, oidcRole, peopleMount } from '../../../hub/index.ts'
import { openBrowser } from '../../../terminal/browser.ts'
import { readValueFile } from '../../../terminal/input.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import { askNewPassword, askSecret, askText } from '../../../terminal/question.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { readVaultEnvironment } from '../../../vault/index.ts'
import { loginName } from '../../../core/people/person.ts'
import { acceptInvite, parseInvite } from '../invite.ts'
import { logIn, tokenSession } from '../login.ts'
import { oidcSession } from '../oidc.ts'
import type { LoginFlags } from './options.ts'
import { describeExpiry, describeRoles } from './whoami.ts'

export async function login(flags: LoginFlags, screen: Screen): Promise<number> {
  const hub = openHub(flags, screen, 'unchecked')
  const { printToken = false } = flags
  const { address, session, identity } = await interruptible((signal) =>
    logIn(hub, {
      observer: screen,
      signal,
      isPrinted: printToken,
      authenticate: (at, previous) =>
        flags.invite === true ? withInvite(at, flags, screen) : authenticate(at, previous, flags, screen),
    }),
  )
  const { method, token } = session
  const admin = method?.kind === 'password' && method.mount === ADMINISTRATORS.mount ? method.name : undefined
  screen.document({
    ...identity,
    address,
    admin,
    expiresAt: identity.expiresAt ?? null,
    token: printToken ? token.reveal() : undefined,
  })
  screen.say(`Logged in to ${hub.environment} as ${describeHolder(identity)}: ${describeRoles(identity)}`)
  screen.say(`Expires: ${describeExpiry(identity)}`)
  if (printToken) screen.print(token.reveal())
  else if (readVaultEnvironment(hub.env.all()).token !== undefined)
    screen.warn('VAULT_TOKEN is set, so commands will use that token instead of this session', 'unset VAULT_TOKEN')
  return 0
}

async function authenticate(
  at: LoginTarget,
  previous: LoginMethod | undefined,
  flags: LoginFlags,
  screen: Screen,
): Promise<SavedSession> {
  const { address } = at.endpoint
  const chosen = chooseMethod(at.hub.hub, flags, previous)
  const method = chosen ?? (await askUser(at, flags, screen))
  switch (method.kind) {
    case 'token':
      return tokenSession(at, (await readSecret('token', `Token for ${address}`, at, screen)).map(trim))
    case 'oidc': {
      const open = async (url: string): Promise<void> => {
        const isOpen = flags.open && (await openBrowser(url, screen.io.env))
        screen.sayAlways(`${isOpen ? 'Finish the login in your browser, or open' : 'Open this address in a browser'}:`)
        screen.sayAlways(url)
        screen.say('Waiting for the browser (Ctrl-C to cancel)')
      }
      if (flags.oidcRole !== undefined || method.role !== oidcRole(at.hub.hub)) return oidcSession(at, method, open)
      return oidcSession(at, method, open, () =>
        screen.say(`Using the default role of auth/${method.mount}, which has no role ${method.role}`),
      )
    }
    case 'password': {
      const question = `Password for ${method.name} at ${address}`
      const password = await readSecret('password', question, at, screen, flags.passwordFile)
      return passwordSession(at, method, password).catch((error: unknown) => {
        // After `cluster harden`, the only account is this administrator.
        const mayBeAdmin = (chosen ?? flags.mount) === undefined && method.name === DEFAULT_ADMIN
        if (!(mayBeAdmin && error instanceof CommandError && error.code === 'login-refused')) throw error
        return passwordSession(at, { ...method, mount: ADMINISTRATORS.mount }, password)
      })
    }
  }
}

/**
 * Returns the login method from the flags or the previous login. Returns undefined if the user must be prompted for a
 * username.
 */
function chooseMethod(hub: Hub, flags: LoginFlags, previous: LoginMethod | undefined): LoginMethod | undefined {
  const { user, admin, mount } = flags
  if (flags.token === true) return { kind: 'token' }
  if (flags.oidc === true) return { kind: 'oidc', mount: mount ?? 'oidc', role: flags.oidcRole ?? oidcRole(hub) }
  if (admin !== undefined) return { kind: 'password', mount: ADMINISTRATORS.mount, name: loginName(admin) }
  if (user !== undefined) return { kind: 'password', mount: mount ?? peopleMount(hub), name: loginName(user) }
  const fits = mount === undefined && (flags.passwordFile === undefined || previous?.kind === 'password')
  return fits ? previous : undefined
}

async function askUser({ hub }: LoginTarget, { mount }: LoginFlags, screen: Screen): Promise<LoginMethod> {
  if (screen.io.stdin.isTTY !== true)
    throw usageError(
      'a login method is required when not running in a terminal',
      'add --user NAME, --admin NAME, --invite, --oidc or --token',
    )
  screen.say('If you have an invite link, use --invite. For single sign-on, use --oidc.')
  const name = await askText('Username', screen.io, (text) => (text.trim() === '' ? 'Enter a name' : undefined))
  return { kind: 'password', mount: mount ?? peopleMount(hub.hub), name: loginName(name.trim()) }
}

/**
 * Logs in with an invite link. With piped input, the first line is the link. The second line is the password, unless
 * --password-file is used.
 */
async function withInvite(at: LoginTarget, { passwordFile = '-' }: LoginFlags, screen: Screen): Promise<SavedSession> {
  const [link = '', ...rest] = (await readSecret('invite link', 'Invite link', at, screen)).reveal().split(/\r?\n/)
  return acceptInvite(at, parseInvite(at.hub, sensitive(link)), async () => {
    if (passwordFile !== '-') return readSecret('password', '', at, screen, passwordFile)
    if (screen.io.stdin.isTTY === true)
      return askNewPassword(`New password for ${at.endpoint.address} (12 characters or more)`, screen.io)
    if (rest.length > 0) return sensitive(rest.join('\n'))
    throw usageError(
      'a new password is required when not running in a terminal',
      'pass --password-file FILE, or pipe in two lines: the link, then the password; the link has not been used',
    )
  })
}

/**
 * Reads a secret from a prompt, a file or stdin. Rejects empty input, because sending it would count as a failed login
 * towards Vault's lockout.
 */
async function readSecret(
  noun: string,
  question: string,
  { signal }: LoginTarget,
  { io }: Screen,
  file = '-',
): Promise<Sensitive<string>> {
  const isAsked = file === '-' && io.stdin.isTTY === true
  const secret = isAsked
    ? await askSecret(question, io, { hint: 'nothing was changed' })
    : await readValueFile(file, io, signal)
  if (secret.reveal().trim() !== '') return secret
  throw usageError(`no ${noun} was provided`, 'enter it in a terminal, or pass it on standard input')
}

function trim(text: string): string {
  return text.trim()
}
