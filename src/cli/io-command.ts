/** A commander `Command` that uses the environment and streams of an `Io` instead of those of the process. */
import { EventEmitter } from 'node:events'
import { Command } from 'commander'
import type { Io, OutputStream } from '../terminal/io.ts'

export class IoCommand extends Command {
  readonly #io: Io

  constructor(name: string | undefined, io: Io) {
    super(name)
    this.#io = io
    this.configureOutput({
      writeOut: (text) => io.stdout.write(text),
      writeErr: (text) => io.stderr.write(text),
      // Errors are thrown and then printed by `Screen`, so commander must not print them.
      outputError: () => undefined,
      getOutHelpWidth: () => widthOf(io.stdout),
      getErrHelpWidth: () => widthOf(io.stderr),
      getOutHasColors: () => false,
      getErrHasColors: () => false,
    })
  }

  override createCommand(name?: string): Command {
    return new IoCommand(name, this.#io)
  }

  /**
   * Overrides a private method, because commander otherwise reads options only from the environment of the process.
   */
  _parseOptionsEnv(): void {
    for (const option of this.options) {
      const value = option.envVar === undefined ? undefined : this.#io.env[option.envVar]
      if (value !== undefined && this.getOptionValueSource(option.attributeName()) !== 'cli')
        EventEmitter.prototype.emit.call(this, `optionEnv:${option.name()}`, value)
    }
  }
}

function widthOf({ isTTY, columns }: OutputStream): number {
  return (isTTY === true ? columns : undefined) ?? 80
}
