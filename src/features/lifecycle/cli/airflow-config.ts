/**
 * `plenum airflow config`: prints the [secrets] settings for this Airflow version, provider and environment. The output
 * contains no secrets.
 */
import { requireNoCopiedBackend } from '../../../core/runtime/backend-choice.ts'
import { type AirflowConfigOptions, configureAirflow, wheelNotes } from '../airflow-config.ts'
import { externalConfig, renderExternalConfig } from '../external-config.ts'
import { configureManagedService } from '../managed-config.ts'
import { type ManagedService, SERVICE_TITLES } from '../../../airflow/index.ts'
import { type OpenHub, openHub, shown } from '../../../core/runtime/open-hub.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { prepareAuthMethods } from './auth-setup.ts'
import type { AirflowConfigFlags } from './options.ts'
import { concludeDryRun } from '../../../terminal/dry-run.ts'
import { accessOf, hasExternalLogin, type HubRole } from '../../../hub/index.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export async function airflowConfig(
  options: AirflowConfigFlags,
  screen: Screen,
  format: AirflowConfigOptions['format'] | ManagedService,
): Promise<number> {
  const needsMethod = format === 'helm' || format === 'patch'
  if (!needsMethod && options.setup === true)
    throw usageError('--setup can only be used with the helm and patch formats')
  if (!needsMethod && options.overwrite === true)
    throw usageError('--overwrite can only be used with the helm and patch formats')
  const hub = openHub(options, screen, 'unchecked')
  const external = accessOf(hub.hub, hub.target).roles.find(hasExternalLogin)
  if (external !== undefined) return printExternalConfig(hub, external, options, screen)
  if (format === 'astro' || format === 'mwaa' || format === 'composer')
    return managedConfig(hub, options, screen, format)
  const {
    text,
    settings,
    note,
    roles = [],
    folders = [],
  } = await configureAirflow(hub, {
    ...options,
    format,
    process: options.for,
    observer: screen,
  })
  if (options.dryRun === true) {
    const changes = folders.map((folder) => `write the files for a Kubernetes Secret to ${shown(folder)}`)
    const canSetUp =
      !needsMethod || (await prepareAuthMethods(hub, roles, options, screen, (change) => changes.push(change)))
    concludeDryRun(screen, changes)
    return canSetUp ? 0 : 1
  }
  const isSetUp = !needsMethod || (await prepareAuthMethods(hub, roles, options, screen))
  if (note !== undefined) screen.say(note)
  screen.verbatim(text.trimEnd())
  screen.document(settings)
  return isSetUp ? 0 : 1
}

/** The same in every format, because each would otherwise replace the login's settings. */
function printExternalConfig(open: OpenHub, role: HubRole, options: AirflowConfigFlags, screen: Screen): number {
  if (options.setup === true || (options.project ?? options.for) !== undefined)
    throw usageError(
      '--setup, --project and --for need a role for Airflow, which `airflow_auth: external` does not have',
    )
  requireNoCopiedBackend(open, 'an Airflow that has its own settings')
  if (options.dryRun === true) return concludeDryRun(screen, [])
  const config = externalConfig(open.hub, role)
  for (const note of wheelNotes(open.hub)) screen.say(note)
  screen.verbatim(renderExternalConfig(config))
  screen.document(config)
  return 0
}

async function managedConfig(
  hub: OpenHub,
  options: AirflowConfigFlags,
  screen: Screen,
  service: ManagedService,
): Promise<number> {
  const config = await interruptible((signal) =>
    configureManagedService(hub, service, { ...options, process: options.for, observer: screen, signal }),
  )
  if (config.changes !== undefined) return concludeDryRun(screen, config.changes, { service, file: config.file })
  const title = SERVICE_TITLES[service]
  screen.say(`Wrote ${shown(config.file)}. It contains Airflow's secret ID: do not commit or share it.`)
  screen.say(`These steps follow the ${title} documentation and have not been tested against the service.`)
  screen.say(
    `They replace any secrets backend that the service currently uses. Import it first with ${plenum('import backend')}.`,
  )
  screen.print(config.steps.flatMap(({ text, commands }, index) => [`# ${index + 1}. ${text}`, ...commands]).join('\n'))
  screen.say(
    `Before you load the file, check the secret ID with ${plenum('verify', hub.environment)}. To confirm that the service can reach Vault, run the DAG that ${plenum('airflow dag', hub.environment)} prints on ${title}.`,
  )
  screen.document(config)
  return 0
}
