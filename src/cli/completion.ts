/** Adds `plenum completion SHELL`, which prints a script, and the hidden `plenum complete`, which that script calls. */
import tab from '@bomb.sh/tab/commander'
import type { Command } from 'commander'
import type { Io } from '../terminal/io.ts'
import { createScreen } from '../terminal/screen.ts'

/** Call this after all other commands are added. */
export function addCompletion(program: Command, io: Io): void {
  tab(program, { completionCommandName: 'completion' })
  for (const command of program.commands.filter((one) => ['completion', 'complete'].includes(one.name())))
    redirectConsole(command, io)
}

/**
 * Redirects `console.log` to stdout while the command runs, because the completion library has no option for an
 * output stream. The library's actions are synchronous, so no other code runs while `console.log` is replaced.
 */
function redirectConsole(command: Command, io: Io): void {
  const action: (args: unknown) => void = Reflect.get(command, '_actionHandler')
  command.action(() => {
    const { log } = console
    const json = command.name() === 'completion' && command.optsWithGlobals<{ json?: boolean }>().json === true
    const screen = createScreen({ argv: [], io, json, color: false })
    console.log = (text: string) => {
      screen.verbatim(text)
      screen.document({ script: text })
    }
    try {
      action(command.processedArgs)
    } finally {
      console.log = log
    }
  })
}
