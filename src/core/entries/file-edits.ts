/**
 * Collects edits to a hub's files in memory, so that the result can be validated and confirmed before any file is
 * written.
 */
import { accessSync, constants, existsSync, realpathSync, rmSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { type Hub, type HubFiles, loadHub, NotEditable } from '../../hub/index.ts'
import { encodeLike, readStoredFile, decodeText } from '../../base/text/index.ts'
import { CommandError, ProblemsError } from '../../base/findings/failure.ts'
import { withDefaultBackend } from '../runtime/backend-choice.ts'
import { type OpenHub, problemOf, shown } from '../runtime/open-hub.ts'
import { writePublicFile } from '../../base/system/public-files.ts'
import { plenum } from '../../base/findings/command-line.ts'
import { editsFiles } from '../runtime/visitor.ts'

export class FileEdits {
  readonly #open: OpenHub
  /** The original contents by path. The value is undefined for a file that did not exist. */
  readonly #before = new Map<string, Buffer | undefined>()
  readonly #after = new Map<string, Buffer>()
  /** The files in which more than a comment was edited. */
  readonly #changed = new Set<string>()
  readonly #written: string[] = []
  #result: OpenHub | undefined

  constructor(open: OpenHub) {
    this.#open = open
    this.#result = open
  }

  get paths(): string[] {
    return [...this.#after.keys()]
  }

  /** False if nothing but comments was edited. */
  get changesContent(): boolean {
    return this.#changed.size > 0
  }

  get changesDeclarations(): boolean {
    return [...this.#changed].some((path) => !this.#open.hub.envFiles.includes(path))
  }

  bytes(path: string): Buffer {
    if (!this.#before.has(path)) this.#before.set(path, onDisk(path))
    return this.#after.get(path) ?? this.#before.get(path) ?? Buffer.alloc(0)
  }

  text(path: string): string {
    return decodeText({ bytes: this.bytes(path), shown: shown(path) })
  }

  /** Edits a file's text, preserving its encoding. @throws {CommandError} */
  edit(path: string, change: (text: string) => string): void {
    if (!this.#stage(path, this.#edited(path, change))) return
    this.#changed.add(path)
    this.#result = undefined
  }

  /** Like `edit`, for a change to comments only. The hub is not loaded or published again. @throws {CommandError} */
  annotate(path: string, change: (text: string) => string): void {
    this.#stage(path, this.#edited(path, change))
  }

  /** Returns the hub with the edits applied. @throws {ProblemsError} if the edits make plenum.yaml invalid. */
  result(): OpenHub {
    this.#result ??= this.#load()
    return this.#result
  }

  /**
   * Returns the hub's configuration for each of the other environments, with the edits applied. Empty if no environment
   * has overrides.
   * @throws {ProblemsError}
   */
  elsewhere(): Map<string, Hub> {
    return new Map(this.#differing().map((name) => [name, this.#hubIn(name, this.result().files)]))
  }

  /** Writes the edited files. @throws {CommandError} if a file has changed on disk since it was read. */
  write(): void {
    for (const [path, bytes] of this.#after) {
      if (!isEqual(onDisk(path), this.#before.get(path)))
        throw new CommandError(
          'entry-race',
          `${shown(path)} changed on disk while this command was running, so nothing was saved`,
          {
            hint: 'run the command again',
          },
        )
      writePublicFile(path, bytes, 0o600)
      this.#written.push(path)
    }
  }

  /** Undoes `write`. Skips files that have changed on disk since `write` ran. */
  revert(): void {
    for (const path of this.#written.splice(0).filter((one) => isEqual(onDisk(one), this.#after.get(one)))) {
      const before = this.#before.get(path)
      if (before === undefined) rmSync(path)
      else writePublicFile(path, before)
    }
  }

  #edited(path: string, change: (text: string) => string): Buffer {
    if (!editsFiles(this.#open)) throw new RangeError('this visitor may not edit files')
    try {
      return encodeLike({ bytes: this.bytes(path) }, change(this.text(path)))
    } catch (error) {
      throw error instanceof NotEditable ? notEditable(path, error.message) : error
    }
  }

  /** Returns false if the file already has this content. */
  #stage(path: string, bytes: Buffer): boolean {
    if (bytes.equals(this.bytes(path))) return false
    requireWritable(path)
    this.#after.set(path, bytes)
    return true
  }

  #load(): OpenHub {
    const open = this.#open
    const files: HubFiles = { ...open.files, read: (path) => this.#after.get(path) ?? open.files.read(path) }
    if (!this.changesDeclarations) return { ...open, files }
    const hub = this.#hubIn(open.environment, files)
    // Load the other environments too, because their overrides may conflict with the edited declaration.
    for (const other of this.#differing()) this.#hubIn(other, files)
    return withDefaultBackend({ ...open, files, hub })
  }

  #differing(): string[] {
    const { hub, environment } = this.#open
    return hub.overrides === undefined ? [] : [...hub.environments.keys()].filter((name) => name !== environment)
  }

  #hubIn(environment: string, files: HubFiles): Hub {
    const {
      hub: { file },
      env,
    } = this.#open
    const loaded = loadHub({ file, text: this.text(file), env, files, references: 'unchecked', environment })
    if (loaded.kind === 'hub') return loaded.hub
    throw new ProblemsError(
      loaded.errors.map(problemOf).map(({ code, message, hint }) => ({
        code,
        hint,
        message: `nothing was saved, because the change would cause this error: ${message}`,
      })),
    )
  }
}

export function notEditable(path: string, why: string): CommandError {
  return new CommandError('entry-not-editable', `cannot edit ${shown(path)} automatically: ${why}`, {
    hint: `edit the file manually, then run ${plenum('apply')}`,
  })
}

/**
 * Throws if the file is read-only. The check is needed because files are replaced by a rename, and a rename ignores the
 * old file's mode.
 */
function requireWritable(path: string): void {
  const refusal = (cause?: unknown) =>
    new CommandError('file-unwritable', `${shown(path)} is read-only, so nothing was saved`, {
      hint: 'make the file and its folder writable, and try again',
      cause,
    })
  const isThere = existsSync(path)
  if (isThere && (statSync(path).mode & 0o222) === 0) throw refusal()
  try {
    for (const one of isThere ? [path, dirname(realpathSync(path))] : [dirname(path)]) accessSync(one, constants.W_OK)
  } catch (cause) {
    throw refusal(cause)
  }
}

function onDisk(path: string): Buffer | undefined {
  return existsSync(path) ? readStoredFile(path) : undefined
}

function isEqual(a: Buffer | undefined, b: Buffer | undefined): boolean {
  return a === undefined || b === undefined ? a === b : a.equals(b)
}
