/** Runs `plenum` in a pseudo-terminal, and answers its yes-or-no questions. */
import { type RunOptions, startPlenum } from './plenum.helper.ts'

const PATIENCE_MS = 90_000
const PTY = ['python3', '-c', 'import os, pty, sys; sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))']
const WIDE = ['sh', '-c', 'stty cols 200 rows 50; exec "$@"', 'sh']

/** `answers` has a part of each question, in their order, and the keys to press. */
export async function inTerminal(args: readonly string[], options: RunOptions, answers: Record<string, string>) {
  const started = startPlenum(args, { ...options, through: [...PTY, ...WIDE], stdio: 'pipe' })
  const open = Object.entries(answers)
  started.child.stdout.on('data', () => {
    if (open.length > 0 && started.stdout().includes(open[0][0])) started.child.stdin.write(open.shift()[1])
  })
  // An unexpected question then shows in the result.
  const limit = setTimeout(() => started.child.kill(), PATIENCE_MS)
  const { status, stdout } = await started.ended.finally(() => clearTimeout(limit))
  return { status, said: stdout }
}
