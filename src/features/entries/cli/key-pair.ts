/**
 * Reads the private key and passphrase of a Snowflake connection. The key is stored as base64-encoded PEM. The
 * Snowflake provider supports this format from version 6.3.0, and several provider versions accept no other format.
 */
import { createPrivateKey } from 'node:crypto'
import { join } from 'node:path'
import { CommandError, describeFailure } from '../../../base/findings/failure.ts'
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import { badValue } from '../../../core/entries/change-fields.ts'
import { readTextFile } from '../../../terminal/input.ts'
import { askSecret, askText, NOT_SAVED } from '../../../terminal/question.ts'
import type { Screen } from '../../../terminal/screen.ts'

export interface KeyPair {
  readonly key: Sensitive<string>
  /** Empty for a key that is not encrypted. */
  readonly passphrase: Sensitive<string>
}

const NONE = sensitive('')

/**
 * Reads a key file. Prompts for the passphrase if the key is encrypted and no passphrase was passed.
 * @throws {CommandError}
 */
export function readKeyPair(file: string, passphrase: Sensitive<string> | undefined, screen: Screen): Promise<KeyPair> {
  return keyPairOf(readPem(file, screen), passphrase, screen)
}

/**
 * Prompts for a private key. Returns undefined if the user chooses a password instead.
 * @throws {CommandError} if the user cancels.
 */
export async function askKeyPair(screen: Screen): Promise<KeyPair | undefined> {
  for (;;) {
    const answer = (await askText('Path to the private key PEM file (leave empty to use a password)', screen.io)).trim()
    if (answer === '') return undefined
    try {
      return await keyPairOf(
        answer.includes('-----BEGIN') ? sensitive(answer) : readPem(answer, screen),
        undefined,
        screen,
      )
    } catch (error) {
      const failure = describeFailure(error)
      if (error instanceof CommandError && error.code === 'interrupted') throw error
      screen.failure(failure)
    }
  }
}

/** Reads a PEM file. Expands `~`, because a path typed at a prompt does not pass through a shell. */
function readPem(path: string, { io }: Screen): Sensitive<string> {
  const home = io.env['HOME']
  return readTextFile(path.startsWith('~/') && home !== undefined ? join(home, path.slice(2)) : path)
}

async function keyPairOf(
  pem: Sensitive<string>,
  given: Sensitive<string> | undefined,
  screen: Screen,
): Promise<KeyPair> {
  const key = pem.map((text) => Buffer.from(`${text.trimEnd()}\n`).toString('base64'))
  if (!/BEGIN ENCRYPTED PRIVATE KEY|Proc-Type: 4,ENCRYPTED/.test(pem.reveal())) {
    if (!canLoadKey(pem, ''))
      throw badValue('not a private key in PEM format', 'use the private key file, such as rsa_key.p8')
    // Airflow's Snowflake hook uses the connection's password as the key's passphrase. If a password is set and the key
    // is not encrypted, the hook fails.
    if (given !== undefined)
      throw badValue('a password was provided, but the private key is not encrypted', 'omit --password-stdin')
    return { key, passphrase: NONE }
  }
  if (given === undefined && screen.interactive) {
    const complaintOf = (answer: string) =>
      answer === '' || canLoadKey(pem, answer) ? undefined : 'Wrong passphrase (leave empty to choose another key)'
    const passphrase = await askSecret('Passphrase', screen.io, { hint: NOT_SAVED, complaintOf })
    if (passphrase.reveal() !== '') return { key, passphrase }
    throw badValue('the private key is encrypted', 'enter its passphrase')
  }
  if (given === undefined) throw badValue('the private key is encrypted', 'pass its passphrase with --password-stdin')
  if (!canLoadKey(pem, given.reveal()))
    throw badValue('the passphrase does not decrypt the private key', 'check the passphrase and the key file')
  return { key, passphrase: given }
}

/**
 * Checks whether the key can be loaded with this passphrase. Trims the passphrase, as Airflow's Snowflake hook does.
 */
function canLoadKey(pem: Sensitive<string>, passphrase: string): boolean {
  try {
    createPrivateKey({ key: pem.reveal(), format: 'pem', passphrase: passphrase.trim() })
    return true
  } catch {
    return false
  }
}
