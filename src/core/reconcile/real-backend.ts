/**
 * Makes look-ups with the real VaultBackend of Airflow, in a Python that has it installed. That Python gets the
 * environment variables of this process, like an Airflow that is started here. Its stderr is dropped, because libraries
 * may log anything there.
 */
import { spawn } from 'node:child_process'
import {
  parseRealAnswer,
  REAL_BACKEND_PROGRAM,
  type RealAnswer,
  type RealBackendOrder,
  realBackendInput,
} from '../verify/index.ts'
import { CommandError } from '../../base/findings/failure.ts'

export interface RealBackendOptions extends RealBackendOrder {
  /** Path of the interpreter. */
  readonly python: string
  readonly signal: AbortSignal
}

/** @throws {CommandError} if the interpreter cannot be started or its backend cannot be built. */
export async function askRealBackend(options: RealBackendOptions): Promise<Extract<RealAnswer, { kind: 'answers' }>> {
  const answer = parseRealAnswer(await run(options))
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

function run({ python, signal, ...order }: RealBackendOptions): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(python, ['-c', REAL_BACKEND_PROGRAM], { stdio: ['pipe', 'pipe', 'ignore'], signal })
    const chunks: Buffer[] = []
    child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk))
    child.on('error', (cause) => {
      const why = 'code' in cause && cause.code === 'ENOENT' ? 'there is no such program' : cause.message
      reject(
        signal.aborted
          ? signal.reason
          : new CommandError('python-not-started', `${python}: ${why}`, {
              hint: 'name a Python interpreter that has Airflow',
              cause,
            }),
      )
    })
    child.on('close', () => resolve(Buffer.concat(chunks).toString('utf8')))
    // Writing fails if the child has ended already. Its answer, or the lack of one, says so.
    child.stdin.on('error', () => undefined)
    child.stdin.end(realBackendInput(order))
  })
}
