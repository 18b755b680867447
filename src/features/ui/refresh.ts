/**
 * Rebuilds the web UI's index of entries, so that it shows which DAGs currently use each entry. This applies to the
 * environments that use the embedded server. The work runs in a worker thread, because parsing DAG code would block
 * HTTP requests.
 */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { describeFailure } from '../../base/findings/failure.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import { revokeSelf } from '../../vault/index.ts'
import type { Vaults } from './environment-vault.ts'
import { vaultsToSignIn } from './sign-in-link.ts'
import { withLogin, withoutConsent } from './login.ts'
import type { RefreshJob } from './refresh-thread.ts'

/**
 * Rebuilds the entry index of each environment that uses the embedded server. A failure is only a warning: the web UI
 * then uses the previous index and shows its age.
 */
export async function refreshIndexes(
  vaults: Vaults,
  chosen: string,
  { observer, signal }: OperationOptions,
): Promise<void> {
  for (const vault of vaultsToSignIn(vaults, chosen)) {
    if (vault.describe().store !== 'exists') continue
    const { environment } = vault.hub
    const problem = await vault
      .use(({ hub, server }) =>
        withLogin({ hub: withoutConsent(hub), server }, signal, async ({ token, isLent }, client) => {
          const options = { hub: hub.hub.file, environment, processEnv: { ...hub.env.all() }, commandName: 'ui' }
          const result = await inThread({ options, borrowed: hub.borrowed, token: token.reveal() }, signal)
          if (!isLent) await revokeSelf(client, signal)
          return result
        }),
      )
      .catch((error: unknown) => describeFailure(error).problems[0]?.message)
    if (signal.aborted) return
    if (problem !== undefined)
      warn(observer, `could not refresh the list of DAGs that use each entry in environment ${environment}: ${problem}`)
  }
}

/** Runs the job in a worker thread. Returns the error message, or undefined on success. */
async function inThread(workerData: RefreshJob, signal: AbortSignal): Promise<string | undefined> {
  const thread = new Worker(new URL('./refresh-thread.js', import.meta.url), { workerData, execArgv: [] })
  try {
    const [problem] = await once(thread, 'message', { signal })
    return problem as string | undefined
  } finally {
    await thread.terminate()
  }
}
