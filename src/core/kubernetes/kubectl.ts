/**
 * Runs the user's `kubectl` with the user's kubeconfig. Callers must get the user's consent first.
 *
 * The output of kubectl may contain tokens and Secrets, so Plenum shows only kubectl's final error line.
 */
import { realpathSync } from 'node:fs'
import { dirname } from 'node:path'
import { CommandError } from '../../base/findings/failure.ts'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { findProgramOutside } from '../../base/system/programs.ts'
import { run } from '../../base/system/run.ts'
import type { OpenHub } from '../runtime/open-hub.ts'

export interface KubectlOptions {
  /** A `kubectl` executable inside this folder is never run. */
  readonly folder: string
  readonly env: NodeJS.ProcessEnv
  /** Default: the current context. */
  readonly context?: string | undefined
  readonly signal: AbortSignal
}

type Input = string | { readonly public: string }

export interface Kubectl {
  readonly context: string
  /**
   * Runs kubectl and returns its stdout. An error message may quote the input only if the input is marked `public`.
   * @throws {CommandError}
   */
  run(args: readonly string[], input?: Input): Promise<Sensitive<string>>
  /** For callers that need their own time limit and signal. The arguments select the context. */
  readonly command: { readonly program: string; readonly args: readonly string[]; readonly env: NodeJS.ProcessEnv }
}

/** The timeout is long because an exec credential plugin may wait for a browser login. */
const TIMEOUT_MS = 120_000

/**
 * Finds kubectl and determines the context from the kubeconfig, without contacting a cluster.
 * @throws {CommandError}
 */
export async function openKubectl({ folder, env, context, signal }: KubectlOptions): Promise<Kubectl> {
  const program = findProgramOutside('kubectl', realpathSync(folder), env)
  if (program === undefined) throw new CommandError('kubectl-missing', 'kubectl not found on PATH')
  const call = async (args: readonly string[], more: readonly string[], given?: Input): Promise<string> => {
    const input = typeof given === 'object' ? given.public : given
    const options = {
      env,
      signal,
      stderr: 'pipe',
      timeoutMs: TIMEOUT_MS,
      ...(input === undefined ? {} : { input }),
    } as const
    const { failure, stdout, stderr } = await run(program, [...more, ...args], options)
    if (failure === undefined) return stdout
    // The last line of stderr is the error, and earlier lines are logs. Omit the error line if the input is secret,
    // because the line may quote the input.
    const errorLine =
      typeof given !== 'string'
        ? stderr
            .trim()
            .split('\n')
            .at(-1)
            ?.replace(/^error: /, '')
        : undefined
    throw new CommandError('kubectl-failed', `kubectl ${args.slice(0, 2).join(' ')}: ${errorLine || failure}`)
  }
  const name = context ?? (await call(['config', 'current-context'], [])).trim()
  const common = [`--context=${name}`, '--request-timeout=10s']
  return {
    context: name,
    run: async (args, input) => sensitive(await call(args, common, input)),
    // No --request-timeout: `exec` and admission webhooks may take longer than an ordinary request.
    command: { program, args: [`--context=${name}`], env },
  }
}

/**
 * Opens kubectl if the user passed `--kubectl` or `--kube-context`. Returns undefined if neither flag was passed, or if
 * there is no hub.
 * @throws {CommandError}
 */
export async function requestedKubectl(
  open: Pick<OpenHub, 'hub' | 'env'> | undefined,
  {
    kubectl,
    kubeContext: context,
  }: { readonly kubectl?: boolean | undefined; readonly kubeContext?: string | undefined },
  signal: AbortSignal,
): Promise<Kubectl | undefined> {
  if (open === undefined || (kubectl !== true && context === undefined)) return undefined
  return openKubectl({ folder: dirname(open.hub.file), env: open.env.all(), context, signal })
}
