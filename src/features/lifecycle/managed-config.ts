/**
 * The formats of `plenum airflow config` for Astro, Amazon MWAA and Cloud Composer.
 *
 * Invariant: the secret ID goes only into the private file. Neither the result nor a printed command holds it.
 */
import { join } from 'node:path'
import {
  type ManagedService,
  mwaaProvider,
  SERVICE_OPTIONS,
  SERVICE_TITLES,
  shellQuote,
  versionWarnings,
} from '../../airflow/index.ts'
import { transportWarnings } from '../../airflow/settings.ts'
import { wrongCall } from '../../base/findings/failure.ts'
import { airflowCredentialFiles, settingsOptions } from '../../core/credentials/airflow-files.ts'
import { type ManagedFiles, managedFiles, writeManagedFiles } from '../../core/credentials/managed-files.ts'
import { type Endpoint, isDeclared, isLoopback, locateVault } from '../../core/runtime/endpoint.ts'
import { type Observer, warn } from '../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { requireCredentials } from '../../core/runtime/role-files.ts'
import { keepOutOfImages, prepareRunFolder } from '../../core/runtime/run-folder.ts'
import { accessOf, type HubRole, roleOf, shortRoleName } from '../../hub/index.ts'

export interface ManagedConfigOptions {
  readonly project?: string | undefined
  readonly process?: string | undefined
  readonly observer: Observer
}

export interface LoadStep {
  readonly text: string
  /** For a POSIX shell. The user fills in the words in capitals. */
  readonly commands: readonly string[]
}

export interface ManagedConfig {
  readonly service: ManagedService
  /** The private file. */
  readonly file: string
  readonly steps: readonly LoadStep[]
}

const PROVIDER = 'apache-airflow-providers-hashicorp'

/** @throws {CommandError | AirflowSettingsError} */
export async function configureManagedService(
  hub: OpenHub,
  service: ManagedService,
  options: ManagedConfigOptions,
): Promise<ManagedConfig> {
  const title = SERVICE_TITLES[service]
  const role = readerFor(hub, title, options)
  const endpoint = await locateVault(hub)
  requireReachable(hub, title, endpoint)
  const credentials = requireCredentials(hub, role, undefined)
  const files = airflowCredentialFiles(hub, role)
  const settings = settingsOptions(hub, role, endpoint)
  const caCert = endpoint.connection.caCert
  prepareRunFolder(hub.run)
  // `astro deploy` copies the project's folder into the image.
  for (const file of service === 'astro' ? keepOutOfImages(join(hub.run.path, '..')) : [])
    warn(options.observer, `added .plenum to ${shown(file)}, so that no image gets its credentials`)
  writeManagedFiles(files, service, { options: settings, credentials, caCert })
  for (const { text, hint } of warningsFor(hub, service, settings.address)) warn(options.observer, text, hint)
  const own = managedFiles(files, service)
  const { provider } = hub.hub.airflow
  const pin = `${PROVIDER}==${provider}${provider.split('.').length < 3 ? '.*' : ''}`
  return { service, file: own.settings, steps: STEPS[service](own, pin, caCert !== undefined) }
}

function readerFor({ hub, target }: OpenHub, title: string, { project, process }: ManagedConfigOptions): HubRole {
  if (target.kind === 'embedded')
    throw wrongCall(
      `${title} cannot reach the embedded server`,
      'choose an environment with the address of a Vault: -e',
    )
  if (hub.teams === 'apart')
    throw wrongCall(
      `${title} gives all workers the same settings, so it cannot isolate teams`,
      'give each team a hub and a deployment of its own, or remove  teams: apart  from plenum.yaml',
    )
  if ((project ?? process) !== undefined)
    throw wrongCall(`${title} gives all processes the same settings`, 'leave out --project and --for')
  const role = roleOf(accessOf(hub, target), { kind: 'airflow' })
  if (role.login !== undefined)
    throw wrongCall(
      `Plenum connects ${title} with AppRole only, and this environment has a ${role.login.kind} login`,
      'remove airflow_auth from it in plenum.yaml, and run `plenum up`',
    )
  if (target.agent?.ports[shortRoleName(role)] !== undefined)
    throw wrongCall(
      `the agent cannot run beside Airflow on ${title}`,
      "remove Airflow's agent from this environment in plenum.yaml",
    )
  return role
}

function requireReachable(hub: OpenHub, title: string, endpoint: Endpoint): void {
  if (!isDeclared(hub, endpoint))
    throw wrongCall('VAULT_ADDR names another address than plenum.yaml, and the secret ID would go there', 'unset it')
  const address = endpoint.airflowAddress ?? endpoint.address
  if (isLoopback(address))
    throw wrongCall(`${title} cannot reach ${address}`, 'set airflow_address in plenum.yaml to an address that it can')
  if (endpoint.connection.clientCert !== undefined)
    throw wrongCall(
      `this environment uses a client certificate, and ${title} has no private file for its key`,
      'declare an environment whose address needs none',
    )
}

function* warningsFor(
  { hub: { airflow } }: OpenHub,
  service: ManagedService,
  address: string,
): Generator<{ text: string; hint?: string }> {
  const installed = service === 'mwaa' ? mwaaProvider(airflow.version) : airflow.provider
  if (!`${installed}.`.startsWith(`${airflow.provider}.`))
    yield {
      text: `MWAA's constraints for Airflow ${airflow.version} have provider ${installed}, and plenum.yaml says ${airflow.provider}. The settings are for ${installed}`,
      hint: `set airflow.provider to "${installed}", so that \`plenum verify\` reads entries as that provider does`,
    }
  for (const text of [...versionWarnings(airflow.version, installed), ...transportWarnings(address)]) yield { text }
  for (const option of airflow.options.keys())
    if (SERVICE_OPTIONS.has(option))
      yield {
        text: `${SERVICE_TITLES[service]} sets ${option} itself, so the settings leave it out and the value in Vault is not used`,
        hint: 'remove it from airflow.options, unless another Airflow of this hub needs it',
      }
}

const word = (path: string): string => shellQuote(shown(path))

/** `input` fails if `get-environment` printed nothing. A hidden value must not be sent back in place of the real one. */
const MERGE = `input as $current | $current + input | if any(.[]; . == "***") then error("an option is hidden: use the console") else . end`

const STEPS: Readonly<Record<ManagedService, (files: ManagedFiles, pin: string, hasCa: boolean) => LoadStep[]>> = {
  astro: ({ settings, ca }, pin, hasCa) => [
    { text: `Add ${pin} to requirements.txt.`, commands: [] },
    ...(hasCa ? [{ text: "Copy Vault's CA into the Astro project.", commands: [`cp ${word(ca)} include/`] }] : []),
    {
      text: 'Deploy the image first: Airflow does not start without the provider.',
      commands: ['astro deploy DEPLOYMENT_ID'],
    },
    {
      text: 'Load the settings as secret variables.',
      commands: [
        `astro deployment variable update --deployment-id DEPLOYMENT_ID --load --secret --env ${word(settings)}`,
      ],
    },
  ],
  mwaa({ folder, settings, ca }, _, hasCa) {
    const merged = join(folder, 'merged.json')
    return [
      { text: `Add ${PROVIDER} to requirements.txt, without a version: the constraints choose it.`, commands: [] },
      ...(hasCa
        ? [{ text: `Add the lines of ${shown(ca)} to the startup script. They write Vault's CA.`, commands: [] }]
        : []),
      {
        text: 'Upload the changes and update the environment first: Airflow does not start without the provider.',
        commands: [],
      },
      {
        text: 'Load the settings. An update can replace all configuration options, so this merges them with the current ones.',
        commands: [
          [
            '(umask 077',
            'aws mwaa get-environment --name ENVIRONMENT --query Environment.AirflowConfigurationOptions --output json |',
            `jq -n '${MERGE}' - ${word(settings)} > ${word(merged)} &&`,
            `aws mwaa update-environment --name ENVIRONMENT --airflow-configuration-options ${shellQuote(`file://${shown(merged)}`)} &&`,
            `rm ${word(merged)})`,
          ].join('\n  '),
        ],
      },
    ]
  },
  composer({ settings, ca }, pin, hasCa) {
    const update = 'gcloud composer environments update ENVIRONMENT --location LOCATION'
    const copy = `gcloud composer environments storage plugins import --environment ENVIRONMENT --location LOCATION --source ${word(ca)}`
    return [
      {
        text: 'Install the provider first, unless the image has this version: Airflow does not start without it.',
        commands: [`${update} --update-pypi-package ${shellQuote(pin)}`],
      },
      ...(hasCa ? [{ text: "Upload Vault's CA.", commands: [copy] }] : []),
      {
        text: 'Load the settings. Whoever may view the environment can then read the secret ID.',
        commands: [`${update} --flags-file ${word(settings)}`],
      },
    ]
  },
}
