/**
 * Rotates a value by running a user-supplied program. The program receives the stage name as its last argument, and
 * reads the secret from standard input. Its output is discarded, because the output could contain the secret in any
 * encoding.
 */
import type { Credential } from '../../../core/rotation/record.ts'
import { ProviderError, RejectedError, type Rotator } from './rotator.ts'
import { run } from '../../../base/system/run.ts'

const TIMEOUT_MS = 120_000
/**
 * Exit statuses that do not reject the value in the `test` stage: 0 (success), 75 (EX_TEMPFAIL), and 126 and 127 (the
 * program could not be run). Any other status rejects the value.
 */
const NO_VERDICT = [0, 75, 126, 127]

export function commandRotator(
  [program = '', ...args]: readonly string[],
  cwd: string,
  variables: NodeJS.ProcessEnv,
): Rotator {
  const env = Object.fromEntries(Object.entries(variables).filter(([name]) => !/^(?:VAULT|BAO)_/.test(name)))
  const runStage = async (stage: string, { value }: Credential): Promise<void> => {
    const options = { cwd, env, input: value.reveal(), stdout: 'ignore', timeoutMs: TIMEOUT_MS } as const
    const { failure, status } = await run(program, [...args, stage], options)
    if (failure === undefined) return
    const isRejected = stage === 'test' && status !== null && !NO_VERDICT.includes(status)
    throw new (isRejected ? RejectedError : ProviderError)(`${program} ${stage} ${failure}`)
  }
  return {
    set: ({ next }) => runStage('set', next),
    test: (one) => runStage('test', one),
    retire: ({ old }) => runStage('retire', old),
  }
}
