/** Reads and writes a project's baseline: the file of known findings that `plenum doctor` hides. */
import { existsSync, lstatSync } from 'node:fs'
import { join } from 'node:path'
import { baselineText, type DoctorFinding, withoutKnown } from './model/index.ts'
import { FileLimitError, readStoredFile, decodeLossy } from '../../base/text/index.ts'
import { CommandError, usageError } from '../../base/findings/failure.ts'
import { writePublicFile } from '../../base/system/public-files.ts'
import { requireWritable } from '../../base/system/atomic-write.ts'

export interface BaselineOptions {
  /**
   * Path of the baseline file, or `false` to use none. Defaults to `plenum-baseline.json` in the project folder, if it
   * exists.
   */
  readonly baseline?: string | false | undefined
  readonly writeBaseline?: boolean | undefined
  /**
   * If true, the baseline file is not written, and the result's `isOutdated` says whether it would change. Default:
   * false.
   */
  readonly dryRun?: boolean | undefined
}

/**
 * Returns the findings that are not in the baseline. With `writeBaseline`, writes the baseline first. An existing file
 * is overwritten only if it is a valid baseline.
 */
export function applyBaseline(
  findings: readonly DoctorFinding[],
  folder: string,
  { baseline, writeBaseline = false, dryRun = false }: BaselineOptions,
): { readonly findings: readonly DoctorFinding[]; readonly file?: string; readonly isOutdated?: boolean } {
  if (baseline === false) {
    if (writeBaseline)
      throw usageError('--write-baseline cannot be used with --no-baseline', 'pass only one of these options')
    return { findings }
  }
  const file = baseline ?? join(folder, 'plenum-baseline.json')
  const isPresent = lstatSync(file, { throwIfNoEntry: false }) !== undefined
  const subtract = (): DoctorFinding[] => {
    const isFile = existsSync(file) && lstatSync(file).isFile()
    const left = isFile ? withoutKnown(findings, readBaseline(file)) : undefined
    if (left === undefined)
      throw new CommandError(
        'doctor-baseline',
        `${file} is ${isFile ? 'not a valid baseline file (expected format version 1)' : isPresent ? 'not a regular file' : 'missing'}`,
        {
          status: 2,
        },
      )
    return left
  }
  if (writeBaseline) {
    if (isPresent) subtract()
    const text = baselineText(findings)
    if (dryRun) {
      requireWritable(file)
      return { findings: [], file, isOutdated: !isPresent || readBaseline(file) !== text }
    }
    writePublicFile(file, text)
  } else if (baseline === undefined && !isPresent) return { findings }
  return { findings: subtract(), file }
}

function readBaseline(file: string): string {
  try {
    return decodeLossy({ bytes: readStoredFile(file) })
  } catch (cause) {
    throw cause instanceof FileLimitError
      ? new CommandError('doctor-baseline', cause.message, { status: 2, cause })
      : cause
  }
}
