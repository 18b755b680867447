/** Reads the private key file of a new connection, and its passphrase. */
import { join } from 'node:path'
import type { KeyLogin } from '../../../airflow/connection-types.ts'
import { keyProblems } from '../../../airflow/key-problems.ts'
import { encodeSnowflakeKey } from '../../../airflow/snowflake.ts'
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
export function readKeyPair(
  login: KeyLogin,
  file: string,
  passphrase: Sensitive<string> | undefined,
  screen: Screen,
): Promise<KeyPair> {
  return keyPairOf(login, readPem(file, screen), passphrase, screen)
}

/**
 * Prompts for a private key. Returns undefined if the user chooses a password instead.
 * @throws {CommandError} if the user cancels.
 */
export async function askKeyPair(login: KeyLogin, screen: Screen): Promise<KeyPair | undefined> {
  for (;;) {
    const answer = (await askText('Path to the private key PEM file (leave empty to use a password)', screen.io)).trim()
    if (answer === '') return undefined
    try {
      return await keyPairOf(
        login,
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
  login: KeyLogin,
  file: Sensitive<string>,
  given: Sensitive<string> | undefined,
  screen: Screen,
): Promise<KeyPair> {
  const key = login.reader === 'snowflake' ? file.map((text) => encodeSnowflakeKey(text, undefined)) : file
  const errorWith = (passphrase: string) =>
    keyProblems(login, key.reveal(), passphrase).find(({ severity }) => severity === 'error')
  // Google's key file is JSON, which is checked with the rest of the connection.
  const error = login.reader === 'google' ? undefined : errorWith('')
  if (error !== undefined && error.dependsOn === undefined) throw badValue(`the key file ${error.text}`, error.hint)
  if (error === undefined) {
    if (given !== undefined && login.passphrase === 'password')
      throw badValue('a password was provided, but the private key is not encrypted', 'omit --password-stdin')
    return { key, passphrase: NONE }
  }
  const opens = (passphrase: string) => errorWith(passphrase)?.dependsOn === undefined
  if (given === undefined && screen.interactive) {
    const complaintOf = (answer: string) =>
      answer === '' || opens(answer) ? undefined : 'Wrong passphrase (leave empty to choose another key)'
    const passphrase = await askSecret('Passphrase', screen.io, { hint: NOT_SAVED, complaintOf })
    if (passphrase.reveal() !== '') return { key, passphrase }
    throw badValue('the private key is encrypted', 'enter its passphrase')
  }
  if (given === undefined) throw badValue('the private key is encrypted', 'pass its passphrase with --password-stdin')
  if (!opens(given.reveal()))
    throw badValue('the passphrase does not decrypt the private key', 'check the passphrase and the key file')
  return { key, passphrase: given }
}
