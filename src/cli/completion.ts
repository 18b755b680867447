/** Adds `plenum completion SHELL`, which prints a script, and the hidden `plenum complete`, which that script calls. */
import tab from '@bomb.sh/tab/commander'
import type { Command } from 'commander'
import type { OutputStream } from '../terminal/io.ts'

/** Call this after all other commands are added. */
export function addCompletion(program: Command, stdout: OutputStream): void {
  tab(program, { completionCommandName: 'completion' })
  for (const command of program.commands.filter((one) => ['completion', 'complete'].includes(one.name())))
    redirectConsole(command, stdout)
}

/**
 * Redirects `console.log` to `stdout` while the command runs, because the completion library has no option for an
 * output stream. The library's actions are synchronous, so no other code runs while `console.log` is replaced.
 */
function redirectConsole(command: Command, stdout: OutputStream): void {
  const action: (args: unknown) => void = Reflect.get(command, '_actionHandler')
  command.action(() => {
    const { log } = console
    console.log = (text: string) => stdout.write(`${text}\n`)
    try {
      action(command.processedArgs)
    } finally {
      console.log = log
    }
  })
}
