/** `plenum env`: lists a project's variables, writes them to a file, or prints them. */
import { wrongCall } from '../../../base/findings/failure.ts'
import { envText } from '../env-text.ts'
import { readVariables, writeEnvFile } from '../env.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { EnvFlags } from './options.ts'
import { withServer } from './with-server.ts'

export async function env(options: EnvFlags, screen: Screen): Promise<number> {
  const { format = 'shell', out, reveal = false } = options
  if (out !== undefined && options.format === undefined)
    throw wrongCall('--out needs --format, because each reader has its own quoting', 'choose shell, compose or systemd')
  if (out === undefined && !reveal && options.format !== undefined)
    throw wrongCall('--format needs a place for the values', 'add --out FILE, or --reveal to print them')
  const variables = await withServer(options, screen, (address) => readVariables({ ...options, address }, screen))
  if (out !== undefined) {
    writeEnvFile(out, envText(variables, format))
    screen.say(`Wrote ${out} for ${format}. It holds secrets: never commit it.`)
  } else if (!reveal) {
    for (const { name } of variables) screen.print(name)
    screen.say('These are the names. --out FILE writes the values, and --reveal prints them.')
  } else if (!screen.json) screen.verbatim(envText(variables, format).reveal().trimEnd())
  screen.document({
    file: out,
    variables: variables.map(({ name, secret, field, value }) => ({
      name,
      secret,
      field,
      value: reveal ? value.reveal() : undefined,
    })),
  })
  return 0
}
