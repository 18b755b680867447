/** The worker thread for refresh.ts. It posts one message: the error text, or undefined on success. */
import { parentPort, workerData } from 'node:worker_threads'
import { describeFailure } from '../../base/findings/failure.ts'
import { sensitive } from '../../base/sensitive/index.ts'
import { inSession } from '../../core/entries/find.ts'
import { type Observer, silent } from '../../core/runtime/observer.ts'
import { type HubOptions, type OpenHub, openHub } from '../../core/runtime/open-hub.ts'
import { publishIndexes } from '../publish/index.ts'

export interface RefreshJob extends Pick<OpenHub, 'borrowed'> {
  readonly options: HubOptions
  readonly token: string
}

async function refresh({ options, borrowed, token }: RefreshJob): Promise<string | undefined> {
  const hub = {
    ...openHub(options, silent, 'unchecked'),
    borrowed,
    visitor: { token: sensitive(token), checkout: 'read' } as const,
  }
  const warnings: string[] = []
  const observer: Observer = { tell: (event) => void (event.kind === 'warning' && warnings.push(event.text)) }
  await inSession(hub, { observer: silent, signal: new AbortController().signal }, 'change', (session) =>
    publishIndexes({ ...session, observer }),
  )
  return warnings[0]
}

const problem = await refresh(workerData as RefreshJob).catch(
  (error: unknown) => describeFailure(error).problems[0]?.message,
)
parentPort?.postMessage(problem, [])
