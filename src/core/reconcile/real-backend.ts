/**
 * Makes look-ups with the real VaultBackend of Airflow, in a Python that has it installed. That Python gets the
 * environment variables of the operation, like an Airflow that is started here. Its stderr is dropped, because libraries
 * may log anything there.
 */
import {
  parseRealAnswer,
  REAL_BACKEND_PROGRAM,
  type RealAnswer,
  type RealBackendOrder,
  realBackendInput,
} from '../verify/index.ts'
import { CommandError } from '../../base/findings/failure.ts'
import { run } from '../../base/system/run.ts'

export interface RealBackendOptions extends RealBackendOrder {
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
  const kwargs = kwargsFrom === undefined ? '' : `, with the keyword arguments of ${kwargsFrom}`
  throw new CommandError(
    'python-backend-broken',
    `${options.python}: its secrets backend cannot be built: ${reason}${kwargs}`,
    {
      hint: 'name the interpreter that has apache-airflow and apache-airflow-providers-hashicorp, for example --airflow ~/airflow/venv/bin/python; its keyword arguments have to be a JSON object',
    },
  )
}

async function runBackend({ python, env, signal, ...order }: RealBackendOptions): Promise<string> {
  const options = { env, input: realBackendInput(order), signal }
  const { stdout, startError: cause } = await run(python, ['-c', REAL_BACKEND_PROGRAM], options)
  if (cause === undefined) return stdout
  const why = cause.code === 'ENOENT' ? 'there is no such program' : cause.message
  throw new CommandError('python-not-started', `${python}: ${why}`, {
    hint: 'name a Python interpreter that has Airflow',
    cause,
  })
}
