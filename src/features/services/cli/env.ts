/**
 * `plenum env`: turns a project's secrets into environment variables. Lists their names, writes them to a file, or
 * prints them.
 */
import { resolve } from 'node:path'
import { describeFailure, usageError } from '../../../base/findings/failure.ts'
import { envText } from '../../../core/env-files/env-text.ts'
import { checkEnvFile, readVariables, writeEnvFile } from '../env.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { EnvFlags } from './options.ts'
import { withServer } from './with-server.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'
import { requireWritable } from '../../../base/system/atomic-write.ts'
import { previewServerOnDemand } from '../../lifecycle/cli/index.ts'
import { deliveryMark } from '../../../core/runtime/delivered.ts'
import { silent } from '../../../core/runtime/observer.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import { chooseProject } from '../../../core/credentials/service-file.ts'
import { rememberExport } from '../../../core/runtime/exported-env.ts'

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
  if (options.dryRun === true) return previewEnv(options, screen)
  const variables = await withServer(options, screen, (address) => readVariables({ ...options, address }, screen))
  const values = Object.fromEntries(variables.map(({ name, value }) => [name, value.reveal()]))
  // A file is loaded in other shells, where the user has not set these variables.
  const shell = Object.entries(options.processEnv).filter(([name]) => out === undefined || !(name in values))
  const text = () =>
    envText(variables, format, format === 'shell' ? deliveryMark(values, Object.fromEntries(shell)) : {})
  if (out !== undefined) {
    writeEnvFile(out, text())
    if (!options.credentials) remember(resolve(out), options, screen)
    screen.say(`Wrote ${out} in ${format} format. The file contains secrets, so do not commit it.`)
  } else if (!reveal) {
    for (const { name } of variables) screen.print(name)
    screen.say('Showing names only. Pass --out FILE to write the values to a file, or --reveal to print them.')
  } else if (!screen.json) screen.verbatim(text().reveal().trimEnd())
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

/** Only warns, because the export has succeeded, and a pipeline's home folder may be read-only. */
function remember(path: string, options: EnvFlags, screen: Screen): void {
  const { environment, format = 'shell', prefix, secret: secrets } = options
  try {
    const open = openHub(options, silent, 'unchecked')
    rememberExport(open, {
      path,
      environment,
      project: chooseProject(open.hub, options.project),
      format,
      prefix,
      secrets,
    })
  } catch (error) {
    screen.warn(`Plenum will not notice when this file is outdated: ${describeFailure(error).problems[0]?.message}`)
  }
}

async function previewEnv(options: EnvFlags, screen: Screen): Promise<number> {
  const { format, out } = options
  const startup = options.credentials ? [] : await previewServerOnDemand(options, screen)
  // Skip reading the variables if the embedded server must first apply plenum.yaml or issue credentials. A dry run
  // cannot perform those steps.
  const names = startup.length > 0 ? undefined : (await readVariables(options, screen)).map(({ name }) => name)
  const what =
    names === undefined ? `the variables of project ${projectOf(options)}` : names.join(', ') || 'no variables'
  if (out === undefined) return concludeDryRun(screen, startup)
  checkEnvFile(out)
  // Skip checking the output path if the embedded server has setup steps to run. Those steps may create the output
  // folder, such as `.plenum`.
  if (startup.length === 0) requireWritable(out)
  return concludeDryRun(screen, [...startup, `write ${what} to ${out} in ${format} format`], { file: out })
}

function projectOf(options: EnvFlags): string {
  return chooseProject(openHub(options, silent, 'unchecked').hub, options.project)
}
