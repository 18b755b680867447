/**
 * Publishes the indexes of the embedded environments again, so that the web UI shows the DAG usage of the files as they
 * are now. Parsing DAG code would block the server's requests, so it runs in a thread.
 */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { describeFailure } from '../../base/findings/failure.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import { revokeSelf } from '../../vault/index.ts'
import type { Vaults } from './environment-vault.ts'
import { vaultsToSignIn } from './hand-over.ts'
import { withLogin, withoutConsent } from './login.ts'
import type { RefreshJob } from './refresh-thread.ts'

/** A failure only warns: the web UI shows the age of what it has. */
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
    if (problem !== undefined) warn(observer, `DAG usage in ${environment} was not refreshed: ${problem}`)
  }
}

/** Returns what went wrong, if anything. */
async function inThread(workerData: RefreshJob, signal: AbortSignal): Promise<string | undefined> {
  const thread = new Worker(new URL('./refresh-thread.js', import.meta.url), { workerData, execArgv: [] })
  try {
    const [problem] = await once(thread, 'message', { signal })
    return problem as string | undefined
  } finally {
    await thread.terminate()
  }
}
