/** `plenum server install`: shows the plan, asks, installs, and says what to do next. */
import { usageError } from '../../../base/findings/failure.ts'
import { HOST_CA_FILE } from '../../../core/cluster/host-paths.ts'
import { confirmOrFail } from '../../../terminal/confirm.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'
import { readValueFile } from '../../../terminal/input.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import type { SealStatus } from '../../../vault/index.ts'
import { installServer, planServer, type ServerPlan } from '../../cluster/index.ts'
import type { InstallFlags } from './options.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export async function install(flags: InstallFlags, screen: Screen): Promise<number> {
  const { from } = flags
  if (from === '-' && screen.io.stdin.isTTY === true)
    throw usageError(
      '--from - needs a bundle on stdin',
      `pipe the output of ${plenum('cluster export NODE')} to this command`,
    )
  const bundle =
    from === undefined ? undefined : await interruptible((signal) => readValueFile(from, screen.io, signal))
  const plan = await planServer(bundle)
  const { server, address, changes, texts } = plan
  for (const { path, text } of texts) screen.say(`${path}:\n${text.replaceAll(/^(?=.)/gm, '    ')}`)
  if (flags.dryRun !== true) screen.say(['this will:', ...changes].join('\n  '))
  for (const { message, hint } of plan.warnings) screen.warn(message, hint)
  if (flags.dryRun === true) return concludeDryRun(screen, changes, { server, address, files: texts })
  if (!(await confirmOrFail(`install ${server}.service`, flags, screen))) return 1
  const seal = await interruptible((signal) => installServer(plan, screen, signal))
  const { initialized, sealed } = seal
  screen.document({ server, address, caFile: HOST_CA_FILE, initialized, sealed, changes })
  screen.say(`${server}.service responds over TLS, for ${address}`)
  screen.say(nextStep(plan, seal))
  return 0
}

function nextStep({ server }: ServerPlan, { initialized, sealed, type }: SealStatus): string {
  if (!sealed) return 'the server is unsealed'
  if (initialized)
    return type === 'shamir'
      ? `the server is sealed; unless it unseals itself, run ${plenum('cluster unseal')} in your hub`
      : `the server has not unsealed itself; see \`journalctl -u ${server}\``
  return `the node is empty. Install any other nodes, and run ${plenum('cluster init')} in your hub; to recover lost data, run ${plenum('backup restore')} instead`
}
