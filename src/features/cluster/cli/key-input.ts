/**
 * Reads private keys, key shares and passwords from files or prompts. They are never passed as command-line arguments.
 */
import type { AdministratorOptions } from '../keys/administrator.ts'
import type { ShareOptions } from '../keys/unseal.ts'
import { type CommandError, usageError } from '../../../base/findings/failure.ts'
import type { Identities } from '../../../base/encryption/index.ts'
import type { Sensitive } from '../../../base/sensitive/index.ts'
import { askNewPassword, askSecret } from '../../../terminal/question.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { KeyFlags } from './options.ts'

/** Returns the private keys passed with `--identity`. Prompts at most once for each key's passphrase. */
export function identitiesOf({ identity: files = [] }: KeyFlags, { interactive, io }: Screen): Identities {
  const known = new Map<string, Sensitive<string>>()
  async function passphrase(file: string): Promise<Sensitive<string>> {
    const answer = known.get(file) ?? (await askSecret(`Passphrase for ${file}`, io))
    known.set(file, answer)
    return answer
  }
  return { files, passphrase: interactive ? passphrase : undefined }
}

export function sharesOf(flags: KeyFlags, screen: Screen): ShareOptions['shares'] {
  const identities = identitiesOf(flags, screen)
  if (flags.shares === undefined && flags.identity !== undefined) return identities
  return async (needed) => {
    if (flags.shares !== undefined)
      return (await import('../../../terminal/unseal-shares.ts')).sharesFromFiles(flags.shares, identities, screen.io)
    if (!screen.interactive) throw cannotPromptError('shares', 'pass --identity or --shares')
    const typed: Sensitive<string>[] = []
    while (typed.length < needed) {
      const share = (
        await askSecret(`Share (${needed - typed.length} more needed; leave empty to stop)`, screen.io)
      ).map((text) => text.trim())
      if (share.reveal() === '') break
      typed.push(share)
    }
    return typed
  }
}

export async function secretIn(file: string, { io }: Screen, signal: AbortSignal): Promise<Sensitive<string>> {
  return (await import('../../../terminal/input.ts')).readValueFile(file, io, signal)
}

export function passwordOf(
  admin: string,
  file: string | undefined,
  screen: Screen,
  signal: AbortSignal,
): AdministratorOptions['password'] {
  return async (isNew) => {
    if (file !== undefined) return secretIn(file, screen, signal)
    if (!screen.interactive) throw cannotPromptError(`the password for ${admin}`, 'pass --password-file')
    return (isNew ? askNewPassword : askSecret)(`Password for ${admin}`, screen.io)
  }
}

function cannotPromptError(what: string, hint: string): CommandError {
  return usageError(`cannot prompt for ${what}: not running in a terminal`, hint)
}
