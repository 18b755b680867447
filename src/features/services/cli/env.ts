/** `plenum env`: lists a project's variables, writes them to a file, or prints them. */
import { usageError } from '../../../base/findings/failure.ts'
import { envText } from '../env-text.ts'
import { readVariables, writeEnvFile } from '../env.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { EnvFlags } from './options.ts'
import { withServer } from './with-server.ts'

export async function env(options: EnvFlags, screen: Screen): Promise<number> {
  const { format = 'shell', out, reveal = false } = options
  if (out !== undefined && options.format === undefined)
    throw usageError(
      '--out requires --format, because each format quotes values differently',
      'pass --format shell, compose or systemd',
    )
  if (out === undefined && !reveal && options.format !== undefined)
    throw usageError(
      '--format requires --out or --reveal',
      'pass --out FILE to write the values to a file, or --reveal to print them',
    )
  const variables = await withServer(options, screen, (address) => readVariables({ ...options, address }, screen))
  if (out !== undefined) {
    writeEnvFile(out, envText(variables, format))
    screen.say(`Wrote ${out} in ${format} format. The file contains secrets, so do not commit it.`)
  } else if (!reveal) {
    for (const { name } of variables) screen.print(name)
    screen.say('Showing names only. Pass --out FILE to write the values to a file, or --reveal to print them.')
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
