/**
 * Reads values from the user through a prompt, standard input or an editor. Secrets are never passed as command-line
 * arguments.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { addAbortSignal } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { requireUnix } from '../base/system/platform.ts'
import { parseJsonText } from '../airflow/index.ts'
import { describeDecodeFailure, readFileValue } from '../hub/index.ts'
import { badValue } from '../core/entries/change-fields.ts'
import { CommandError } from '../base/findings/failure.ts'
import { type Sensitive, sensitive, visible } from '../base/sensitive/index.ts'
import { withoutFinalNewline } from '../base/text/final-newline.ts'
import { readBytes } from '../base/text/index.ts'
import type { Io } from './io.ts'
import { askSecret, askText } from './question.ts'
import type { Messages } from './reporter.ts'
import { plenum } from '../base/findings/command-line.ts'

const STANDARD_INPUT = '-'
const WHITESPACE: Readonly<Record<string, string>> = { '\n': 'an empty line', '\r': 'a carriage return', '\t': 'a tab' }

/**
 * Reads a value from `file` if specified, otherwise from a terminal prompt or piped input. An empty value is rejected:
 * it usually comes from a failed command earlier in the pipeline.
 * @throws {CommandError}
 */
export async function enterValue(
  question: string,
  isSecret: boolean,
  screen: Messages,
  signal: AbortSignal,
  file: string = STANDARD_INPUT,
): Promise<Sensitive<string>> {
  const { io } = screen
  const readStream = () => (io.stdin.isTTY === true ? ask(question, isSecret, io) : readInput(io, signal))
  const value = file === STANDARD_INPUT ? await readStream() : readTextFile(file)
  if (value.reveal() === '')
    throw badValue(
      file === STANDARD_INPUT ? `nothing was entered for the ${question}` : `${visible(file)} is empty`,
      `type the value or pass it on standard input; to remove a field, use ${plenum('set')} with --unset`,
    )
  const stray = strayWhitespace(value.reveal())
  if (stray !== undefined)
    screen.warn(
      `the input for the ${question} ends with ${stray}`,
      'the whitespace is stored as part of the value; if that is a mistake, enter the value again without it',
      'value-whitespace',
    )
  return value
}

/**
 * Describes the whitespace at the end of `text`, if any. Whitespace after PEM or a JSON object is harmless and ignored.
 */
function strayWhitespace(text: string): string | undefined {
  const last = text.at(-1) ?? ''
  const content = text.trimEnd()
  if (!/\s/.test(last) || content.endsWith('-----') || typeof parseJsonText(content)?.value === 'object')
    return undefined
  return WHITESPACE[last] ?? 'a space'
}

/** Reads a value from a file, or from standard input if `path` is `-`. @throws {CommandError} */
export async function readValueFile(path: string, io: Io, signal: AbortSignal): Promise<Sensitive<string>> {
  return path === STANDARD_INPUT ? readInput(io, signal) : decoded(readBytes(path), path)
}

/**
 * Opens `text` in the user's editor and returns the result. The temporary file is in a private folder and exists only
 * while the editor runs.
 * @throws {CommandError}
 */
export function editText(text: Sensitive<string>, { env }: Io): Sensitive<string> {
  const editor = [env['VISUAL'], env['EDITOR']].find((one) => one !== undefined && one !== '') ?? 'vi'
  const folder = mkdtempSync(join(env['TMPDIR'] || tmpdir(), 'plenum-edit-'))
  try {
    const file = join(folder, 'entry.jsonc')
    writeFileSync(file, text.reveal(), { mode: 0o600 })
    // Use a shell, because the editor command may include options, as in `code --wait`. Send the editor's output to
    // stderr, because stdout is reserved for data.
    const { status, error } = spawnSync('sh', ['-c', `${editor} "$1"`, 'sh', file], { env, stdio: [0, 2, 2] })
    if (error !== undefined) requireUnix('starting an editor without `sh`')
    if (status === 0) return decoded(readFileSync(file), 'the edited text')
    throw new CommandError('entry-editor', `the editor ${editor} failed, so nothing was saved`, {
      hint: 'set VISUAL or EDITOR to choose an editor',
    })
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

/** Reads a text file and converts its line breaks to LF, as for pasted input. @throws {CommandError} */
export function readTextFile(path: string): Sensitive<string> {
  try {
    return decoded(readBytes(path), path, 'keep').map((text) => withoutFinalNewline(text.replaceAll(/\r\n?/g, '\n')))
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    if (code !== 'ENOENT' && code !== 'EISDIR') throw error
    throw badValue(
      `${visible(path)} ${code === 'ENOENT' ? 'does not exist' : 'is a folder'}`,
      'pass the path of a file',
    )
  }
}

async function ask(question: string, isSecret: boolean, io: Io): Promise<Sensitive<string>> {
  return isSecret
    ? askSecret(question, io, { hint: 'the value was not saved' })
    : sensitive(await askText(question, io))
}

async function readInput(io: Io, signal: AbortSignal): Promise<Sensitive<string>> {
  const bytes = await buffer(addAbortSignal(signal, io.stdin)).finally(() => signal.throwIfAborted())
  return decoded(bytes, 'standard input')
}

function decoded(bytes: Buffer, name: string, newline?: 'keep'): Sensitive<string> {
  const reading = readFileValue(bytes, { newline })
  if (reading.kind === 'value') return reading.value
  throw badValue(describeDecodeFailure(reading, name), 'use UTF-8 text, and encode binary data as base64')
}
