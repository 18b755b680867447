/** `plenum exec`: runs a program with its project's secrets. */
import { exitAsProgram } from '../../../terminal/program.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { execService } from '../exec.ts'
import type { ExecFlags } from './options.ts'
import { withServer } from './with-server.ts'

export function exec(options: ExecFlags, screen: Screen, command: readonly string[]): Promise<number> {
  return exitAsProgram('exec', command, screen, (given) =>
    withServer(options, screen, (address) => execService(command, { ...options, ...given, address }, screen)),
  )
}
