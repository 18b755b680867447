/** The renewal on Airflow's host, which its timer runs. */
import { statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { usageError, CommandError } from '../../../base/findings/failure.ts'
import { readHostLogin } from '../../../core/hosts/login-file.ts'
import { type RenewedHost, renewHost, type RenewHostOptions, withLoginLock } from '../../../core/hosts/renew.ts'
import { credentialFiles, readCredentials, type Credentials } from '../../../core/runtime/credential-files.ts'
import { airflowProcesses, seesAllProcesses } from '../processes.ts'
import { deliver, deliveryFile, readDelivery, writeFor } from './delivery.ts'
import { joinedServices, otherBackendVariables } from './services.ts'
import { VaultError } from '../../../vault/index.ts'
import { type EnvTexts, isProjectRole, readAsProject } from './project-env.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import { NOT_INVITED } from '../../../core/env-files/container-env.ts'

/** A CI job logs in once, right after it has read the secret ID. */
const JOB_LOGIN_MS = 10_000

export const roleFolder = (loginFile: string, short: string): string => join(dirname(loginFile), short)

export function heldOnHost(loginFile: string): (short: string) => Credentials | undefined {
  return (short) => readCredentials(credentialFiles(roleFolder(loginFile, short)))
}

/** `pids` limits the processes that count. Default: all. @throws {CommandError | VaultError} */
export async function renewAirflowHost(
  loginFile: string,
  {
    signal,
    pids,
    unconnected,
    reloadedAt = 0,
  }: Pick<RenewHostOptions, 'unconnected'> & {
    readonly signal: AbortSignal
    /** When Airflow was seen to reread its secret IDs, in Unix ms. */
    readonly reloadedAt?: number
    readonly pids?: readonly number[] | undefined
  },
): Promise<RenewedHost> {
  const { purpose, hub } = readHostLogin(loginFile)
  if (purpose === 'maintenance')
    throw usageError('this login belongs to the maintenance service', 'that service renews it')
  const folderOf = (short: string): string => roleFolder(loginFile, short)
  return renewHost(
    {
      loginFile,
      folderOf,
      unconnected,
      deliver: () => deliver(readDelivery(loginFile), heldOnHost(loginFile)),
      // The provider's backend keeps the secret ID that it started with. Only this timer uses a project's.
      mayRetire: (replacedAt, role) =>
        purpose === 'ci'
          ? Date.now() - replacedAt > JOB_LOGIN_MS
          : isProjectRole(role.slice(`plenum-${hub}-`.length)) ||
            replacedAt <= reloadedAt ||
            (seesAllProcesses() && airflowProcesses(pids).every(({ startedAt }) => startedAt > replacedAt)),
    },
    signal,
  )
}

/**
 * Rewrites the env files of the roles that the renewal has just found valid. Returns the services whose file changed,
 * and what went wrong. A file that cannot be computed stays as it is.
 */
export function refreshHostEnvs(
  loginFile: string,
  { issued, kept }: RenewedHost,
  signal: AbortSignal,
): Promise<{ readonly updated: string[]; readonly problems: string[]; readonly texts: EnvTexts }> {
  return withLoginLock(loginFile, signal, async () => {
    const { uid, compose: { envFolder = '', envs = [] } = {} } = readDelivery(loginFile)
    const result = { updated: [] as string[], problems: [] as string[], texts: new Map() }
    for (const env of envs) {
      const credentials = heldOnHost(loginFile)(env.role)
      // Compose refuses to run while an env file is missing.
      if (credentials === undefined) writeFor(uid, join(envFolder, env.file), sensitive(NOT_INVITED))
      if (credentials === undefined || ![...issued, ...kept].includes(env.role)) continue
      try {
        const { text, problems, env: listed } = await readAsProject(readHostLogin(loginFile), credentials, env, signal)
        if (writeFor(uid, join(envFolder, env.file), text)) result.updated.push(env.service)
        result.problems.push(...problems)
        result.texts.set(listed, text)
      } catch (error) {
        if (!(error instanceof VaultError || error instanceof CommandError)) throw error
        result.problems.push(`the env file of service ${env.service} was not updated: ${error.message}`)
      }
    }
    return result
  })
}

/** Returns the services of Airflow's user that would start without the settings, or that run with others. @throws {CommandError} */
export async function findUnconnected(loginFile: string): Promise<string[]> {
  const delivery = readDelivery(loginFile)
  const { folder, compose } = delivery
  if (compose !== undefined || readHostLogin(loginFile).purpose === 'ci') return []
  const isSettings = (property: string): boolean => property.startsWith(`EnvironmentFile=${folder}/`)
  const joinedAt = statSync(deliveryFile(loginFile)).mtimeMs
  const found: string[] = []
  for (const one of await joinedServices(delivery))
    if (!one.properties.some(isSettings) || (await otherBackendVariables(one, folder, joinedAt)).size > 0)
      found.push(one.unit)
  return found
}
