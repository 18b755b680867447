/**
 * Rotates a value by running a user-supplied program. The program receives the stage name as its last argument, and
 * reads the secret from standard input. Its output is discarded, because the output could contain the secret in any
 * encoding.
 */
import { type Credential, ProviderError, RejectedError, type Rotator } from './rotator.ts'
import { run } from '../../../base/system/run.ts'

const TIMEOUT_MS = 120_000
/**
 * In the `test` stage, any exit status outside this list means that the value was rejected. The list has success,
 * EX_TEMPFAIL, and the shell's two statuses for a program that cannot be run.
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
