/** Reads a project's secrets once, for tools that load their variables from a file. */
import { lstatSync } from 'node:fs'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { readBytes } from '../../base/text/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { writePrivateFile } from '../../base/system/private-files.ts'
import { ENV_HEAD } from '../../core/env-files/env-text.ts'
import { allowUnset, findService, type ServiceChoice } from './find-service.ts'
import { type Variable, variablesOf } from '../../core/env-files/variables.ts'
import { plenum } from '../../base/findings/command-line.ts'

export async function readVariables(
  choice: ServiceChoice & { readonly out?: string | undefined },
  observer: Observer,
): Promise<Variable[]> {
  const service = await findService(choice, observer)
  const secrets = await service.open({
    secrets: choice.secret,
    refreshMs: 0,
    // An incomplete file must not replace a complete one.
    mayLack: (one) => choice.out === undefined && allowUnset(choice, one, observer),
    onError: ({ message }) => warn(observer, message),
  })
  await secrets.close()
  const variables = variablesOf(secrets.fields(), choice.prefix)
  for (const { name } of variables.filter(({ isFile }) => isFile))
    warn(observer, `left out ${name}, because it names a temporary file`, `start the program with ${plenum('exec')}`)
  return variables.filter(({ isFile }) => !isFile)
}

export function writeEnvFile(path: string, text: Sensitive<string>): void {
  checkEnvFile(path)
  writePrivateFile(path, text.reveal())
}

/**
 * Checks that an env file may be written. An existing file is overwritten only if it is empty or was written by `plenum
 * env`. Other files are protected because a user's own `.env` may contain the only copy of a value.
 */
export function checkEnvFile(path: string): void {
  const existing = lstatSync(path, { throwIfNoEntry: false })
  const isFree =
    existing === undefined || (existing.isFile() && (existing.size === 0 || readBytes(path).indexOf(ENV_HEAD) === 0))
  if (!isFree)
    throw new CommandError('file-unwritable', `${path} already exists and was not written by plenum env`, {
      hint: 'choose another file name, or move the existing file',
    })
}
