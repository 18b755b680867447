/**
 * Runs lookups through Airflow's real VaultBackend, in a Python interpreter that has it installed. The interpreter
 * inherits the operation's environment variables, as a locally started Airflow would. Its stderr is discarded, because
 * libraries may log anything to it.
 */
import {
  parseRealAnswer,
  REAL_BACKEND_PROGRAM,
  type RealAnswer,
  type RealBackendRequest,
  realBackendInput,
} from '../verify/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { run } from '../../base/system/run.ts'

export interface RealBackendOptions extends RealBackendRequest {
  /** Path of the interpreter. */
  readonly python: string
  readonly env: NodeJS.ProcessEnv
  readonly signal: AbortSignal
}

/** @throws {CommandError} if the interpreter cannot be started or its backend cannot be built. */
export async function queryRealBackend(options: RealBackendOptions): Promise<Extract<RealAnswer, { kind: 'answers' }>> {
  const answer = parseRealAnswer(await runBackend(options))
  if (answer.kind === 'answers') return answer
  const { reason, kwargsFrom } = answer
  const kwargs = kwargsFrom === undefined ? '' : ` (keyword arguments from ${kwargsFrom})`
  throw new CommandError(
    'python-backend-broken',
    `${options.python}: cannot create the secrets backend: ${reason}${kwargs}`,
    {
      hint: 'specify an interpreter that has apache-airflow and apache-airflow-providers-hashicorp installed, for example --airflow ~/airflow/venv/bin/python. Also check that the backend kwargs are a JSON object',
    },
  )
}

async function runBackend({ python, env, signal, ...order }: RealBackendOptions): Promise<string> {
  const options = { env, input: realBackendInput(order), signal }
  const { stdout, startError: cause } = await run(python, ['-c', REAL_BACKEND_PROGRAM], options)
  if (cause === undefined) return stdout
  const why = cause.code === 'ENOENT' ? 'program not found' : cause.message
  throw new CommandError('python-not-started', `${python}: ${why}`, {
    hint: 'specify a Python interpreter that has Airflow installed',
    cause,
  })
}
