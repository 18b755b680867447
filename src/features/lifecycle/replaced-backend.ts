/** Finds the secrets backends of the Airflow on this machine that Plenum's settings would replace. */
import { join, resolve } from 'node:path'
import { importBackend, otherBackends } from '../../airflow/other-backend.ts'
import type { Problem } from '../../base/findings/failure.ts'
import { airflowCredentialsDir } from '../../core/credentials/airflow-files.ts'
import type { Observer } from '../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { backendConfig } from '../../core/workloads/local-settings.ts'
import { NotTextError } from '../../base/text/index.ts'
import { readEnvLayers } from '../../hub/env-layers.ts'
import { connectsToServer, readsOnlyHub, refersToPlenumFile } from '../../sources/clean-up/index.ts'
import { jsonObjectOf } from '../../airflow/index.ts'
import { commandLine } from '../../base/findings/command-line.ts'

/** For a command that only prints or writes the settings. */
export function warnOfReplacedBackend(open: OpenHub, observer: Observer): void {
  for (const { message, hint, code } of replacedBackends(open))
    observer.tell({ kind: 'warning', text: message, hint, code, isUrgent: true })
}

/** Env files count too: a program that loads one does not override the variables that Plenum sets. */
export function replacedBackends(open: OpenHub): Problem[] {
  const { hub, env } = open
  const paths = [resolve('.env'), ...['.env', ...hub.envFiles].map((path) => resolve(hub.folder, path))]
  const layers = readEnvLayers([...new Set(paths)], env, open.files)
  for (const { path, notTextAt } of layers.files)
    if (notTextAt !== undefined) throw new NotTextError(shown(path), notTextAt, 'UTF-8')
  const variable = (name: string): string | undefined => {
    const found = layers.get(name)
    return found?.kind === 'value' ? found.value.reveal() : undefined
  }
  const location = { AIRFLOW_HOME: variable('AIRFLOW_HOME'), AIRFLOW_CONFIG: variable('AIRFLOW_CONFIG') }
  // The program may or may not load the env files, and those may name another airflow.cfg.
  const configs = [env.all(), { ...env.all(), ...location }].map((one) => backendConfig(one, process.cwd()))
  const problems = configs.flatMap(({ file, options }) =>
    otherBackends(
      (name) => variable(name) ?? options.get(name),
      (kwargs) => isHubs(open, kwargs),
    ).map(({ variable: setting, name, isVault }) => {
      const path = layers.files.find(({ content }) => content?.values.has(setting))?.path ?? file
      const where = env.get(setting) === undefined ? shown(path) : setting
      return {
        code: 'backend-replaced',
        message: `Plenum's settings would replace ${name}, which is set in ${where}: Airflow would not find secrets that are only in that backend`,
        hint: `import them with \`${isVault ? commandLine('import vault --prefix FOLDER') : importBackend()}\`, then remove that backend's settings, or set ${setting} to an empty string`,
      } as const
    }),
  )
  return [...new Map(problems.map((one) => [one.message, one])).values()]
}

function isHubs(open: OpenHub, text: string): boolean {
  const { hub, target, config, env } = open
  const kwargs = jsonObjectOf(text)
  // An outer `plenum run` has its files under `runs`, and `credentials join` under /etc/plenum.
  const folders = [join(config.path, 'runs'), '/etc/plenum', airflowCredentialsDir(open) ?? []].flat()
  if (kwargs === undefined) return refersToPlenumFile(text) || folders.some((one) => text.includes(one))
  const addresses = target.kind === 'remote' ? [target.address, target.airflowAddress ?? target.address] : []
  return connectsToServer(kwargs, addresses, env.get('VAULT_ADDR')) && readsOnlyHub(kwargs, hub.vault, 'connection')
}
