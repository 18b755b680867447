/**
 * `plenum airflow config`: prints the [secrets] settings for this Airflow, provider and environment. They hold no
 * secret.
 */
import { type AirflowConfigOptions, configureAirflow } from '../airflow-config.ts'
import { configureManagedService } from '../managed-config.ts'
import { type ManagedService, SERVICE_TITLES } from '../../../airflow/index.ts'
import { callFor, openHub, shown } from '../../../core/runtime/open-hub.ts'
import { wrongCall } from '../../../base/findings/failure.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { prepareAuthMethods } from './auth-setup.ts'
import type { AirflowConfigFlags } from './options.ts'

export async function airflowConfig(
  options: AirflowConfigFlags,
  screen: Screen,
  format: AirflowConfigOptions['format'] | ManagedService,
): Promise<number> {
  const needsMethod = format === 'helm' || format === 'patch'
  if (!needsMethod && options.setup === true) throw wrongCall('--setup goes with the formats helm and patch')
  if (!needsMethod && options.reconfigure === true)
    throw wrongCall('--reconfigure goes with the formats helm and patch')
  if (format === 'astro' || format === 'mwaa' || format === 'composer') return managedConfig(options, screen, format)
  const hub = openHub(options, screen, 'unchecked')
  const {
    text,
    settings,
    note,
    roles = [],
  } = await configureAirflow(hub, {
    ...options,
    format,
    process: options.for,
    observer: screen,
  })
  const isSetUp = !needsMethod || (await prepareAuthMethods(hub, roles, options, screen))
  if (note !== undefined) screen.say(note)
  screen.verbatim(text.trimEnd())
  screen.document(settings)
  return isSetUp ? 0 : 1
}

async function managedConfig(options: AirflowConfigFlags, screen: Screen, service: ManagedService): Promise<number> {
  const hub = openHub(options, screen, 'unchecked')
  const config = await configureManagedService(hub, service, { ...options, process: options.for, observer: screen })
  const title = SERVICE_TITLES[service]
  screen.say(`Wrote ${shown(config.file)}. It holds Airflow's secret ID: do not commit or share it.`)
  screen.say(`These steps follow the documentation of ${title}, and were not run against the service.`)
  screen.say('They replace any other secrets backend that it has.')
  screen.print(config.steps.flatMap(({ text, commands }, index) => [`# ${index + 1}. ${text}`, ...commands]).join('\n'))
  screen.say(
    `Before you load it, check the secret ID with \`${callFor('verify', hub)}\`. Only a task on ${title} shows that the service reaches Vault.`,
  )
  screen.document(config)
  return 0
}
