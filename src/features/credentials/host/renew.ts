/** The renewal on Airflow's host, which its timer runs. */
import { dirname, join } from 'node:path'
import { usageError } from '../../../base/findings/failure.ts'
import { readHostLogin } from '../../../core/hosts/login-file.ts'
import { type RenewedHost, renewHost } from '../../../core/hosts/renew.ts'
import { credentialFiles, readCredentials } from '../../../core/runtime/credential-files.ts'
import { airflowProcesses, seesAllProcesses } from '../processes.ts'
import { deliver, readDelivery } from './delivery.ts'

export const roleFolder = (loginFile: string, short: string): string => join(dirname(loginFile), short)

/** `pids` limits the processes that count. Default: all. @throws {CommandError | VaultError} */
export async function renewAirflowHost(
  loginFile: string,
  { signal, pids }: { readonly signal: AbortSignal; readonly pids?: readonly number[] | undefined },
): Promise<RenewedHost> {
  if (readHostLogin(loginFile).purpose !== 'airflow')
    throw usageError('this login belongs to the maintenance service', 'that service renews it')
  const folderOf = (short: string): string => roleFolder(loginFile, short)
  return renewHost(
    {
      loginFile,
      folderOf,
      deliver: () => deliver(readDelivery(loginFile), (role) => readCredentials(credentialFiles(folderOf(role)))),
      // A running Airflow keeps the secret ID that it started with.
      mayRetire: (replacedAt) =>
        seesAllProcesses() && airflowProcesses(pids).every(({ startedAt }) => startedAt > replacedAt),
    },
    signal,
  )
}
