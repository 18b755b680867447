/** The comparison before a clone's compose file is first linked to an external Vault. */
import { fingerprintKey } from '../../../base/sensitive/index.ts'
import type { OperationOptions } from '../../../core/runtime/observer.ts'
import { type EnvironmentOptions, type OpenHub } from '../../../core/runtime/open-hub.ts'
import { composeFolder, readServed } from '../../../core/runtime/served.ts'
import type { Question } from '../../../core/switch-over/ask-airflow.ts'
import { compareValues, type Today } from '../../../core/switch-over/compare.ts'
import { requireSameValues, type SwitchOptions } from '../../../core/switch-over/require-same.ts'
import { readHubValues } from '../../../core/switch-over/vault-values.ts'
import type { VaultClient } from '../../../vault/index.ts'
import { findToday } from './find-today.ts'
import { unconnectedCompose } from './recognise.ts'
import { plenum } from '../../../base/findings/command-line.ts'

/** For `join`. Needs neither the hub nor a login. Returns undefined for an Airflow that is already connected. */
export async function todayOfClone(
  folder: string,
  question: Question,
  options: EnvironmentOptions & OperationOptions,
): Promise<Today | undefined> {
  const clone = await unconnectedCompose(folder, readServed(composeFolder(folder)) !== undefined, options)
  return clone && findToday(clone, question, options)
}

/** For `up`. Returns a line that says what was compared. @throws {CommandError | VaultError} */
export async function requireCloneUnchanged(
  open: OpenHub,
  { client, wasLinked }: { readonly client: VaultClient; readonly wasLinked: boolean },
  options: SwitchOptions & OperationOptions,
): Promise<string | undefined> {
  const { hub, environment, env } = open
  const { signal } = options
  const clone = await unconnectedCompose(hub.folder, wasLinked, { environment, processEnv: env.all(), signal })
  if (clone === undefined) return undefined
  const key = fingerprintKey()
  const names = await readHubValues(open, { client, signal }, key)
  const choices = {
    keep: `run ${plenum('adopt --overwrite', open.environment)}, and then this command again`,
    accept: `run ${plenum(`up${wasLinked ? ' --switch' : ''} --accept-vault`, open.environment)}`,
  }
  return requireSameValues(compareValues(await findToday(clone, { key, names }, options), names), choices, options)
}
