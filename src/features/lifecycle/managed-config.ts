/**
 * The `plenum airflow config` formats for Astro, Amazon MWAA and Cloud Composer.
 *
 * Invariant: the secret ID is written only to the settings file, which other users cannot read. The secret ID never
 * appears in the result or in a printed command.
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
import { usageError } from '../../base/findings/failure.ts'
import { airflowCredentialFiles } from '../../core/credentials/airflow-files.ts'
import { issueChange } from '../../core/credentials/credentials.ts'
import { writeReaderCredentials } from '../../core/credentials/issue-reader-files.ts'
import { readCredentials } from '../../core/runtime/credential-files.ts'
import { withVault } from '../../core/runtime/with-vault.ts'
import { type ManagedFiles, managedFiles } from '../../core/credentials/managed-files.ts'
import { requireNoCopiedBackend } from '../../core/runtime/backend-choice.ts'
import { type Endpoint, isDeclared, isLoopback, locateVault } from '../../core/runtime/endpoint.ts'
import { type OperationOptions, warn } from '../../core/runtime/observer.ts'
import { type OpenHub, shown } from '../../core/runtime/open-hub.ts'
import { keepOutOfImages, prepareRunFolder } from '../../core/runtime/run-folder.ts'
import { accessOf, type HubRole, roleOf, shortRoleName } from '../../hub/index.ts'
import { writeClientFiles } from '../../core/credentials/client-file.ts'
import { compareFiles } from '../../core/credentials/compare-files.ts'
import { readRoleFolder } from '../../core/credentials/read-role-folder.ts'
import { filesOfRole } from '../../core/credentials/role-folder.ts'
import { INSTALL_WHEEL, writesNeedAdopt } from './airflow-config.ts'
import { LOCAL_VAULT } from '../../hub/local-vault.ts'
import { isForAirflow } from '../../hub/env-vars.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface ManagedConfigOptions extends OperationOptions {
  readonly project?: string | undefined
  readonly process?: string | undefined
  /** Returns `changes` instead of writing the files. Default: false. */
  readonly dryRun?: boolean | undefined
}

export interface LoadStep {
  readonly text: string
  /** POSIX shell commands. The user replaces the upper-case placeholders. */
  readonly commands: readonly string[]
}

export interface ManagedConfig {
  readonly service: ManagedService
  /** The private file that contains the settings, including the secret ID. */
  readonly file: string
  readonly steps: readonly LoadStep[]
  /** In a dry run: the changes that would be made. */
  readonly changes?: readonly string[]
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
  requireNoCopiedBackend(hub, title)
  const { dryRun = false } = options
  const stored = airflowCredentialFiles(hub, role)
  const own = managedFiles(stored, service)
  if (readCredentials(stored) === undefined) {
    if (dryRun)
      return {
        service,
        file: own.settings,
        steps: [],
        changes: [issueChange(role, stored), `write ${shown(own.settings)}`],
      }
    await issueLogin(hub, role, options)
  }
  const folder = readRoleFolder(hub, role, endpoint)
  // The user is about to load these files, so the marker of changed settings is removed.
  const files = [
    ...filesOfRole({ ...folder, services: [service] }).flatMap(({ mark, ...file }) => (mark === own.mark ? file : [])),
    { path: own.mark, text: undefined },
  ]
  const caCert = endpoint.connection.caCert
  if (!dryRun) prepareRunFolder(hub.run)
  // `astro deploy` copies the project's folder into the image.
  const ignoreFiles = service === 'astro' ? keepOutOfImages(join(hub.run.path, '..'), false, dryRun) : []
  if (!dryRun) {
    for (const file of ignoreFiles)
      warn(options.observer, `added .plenum to ${shown(file)} to keep credentials out of images`)
    writeClientFiles(files)
  }
  for (const { text, hint } of warningsFor(hub, service, endpoint.airflowAddress ?? endpoint.address))
    warn(options.observer, text, hint)
  const { provider, backend } = hub.hub.airflow
  const wheel = backend === 'wheel' ? [{ text: `${INSTALL_WHEEL}.`, commands: [] }] : []
  const pin = `${PROVIDER}==${provider}${provider.split('.').length < 3 ? '.*' : ''}`
  const config = { service, file: own.settings, steps: [...wheel, ...STEPS[service](own, pin, caCert !== undefined)] }
  if (!dryRun) return config
  const changes = [
    ...ignoreFiles.map((file) => `add .plenum to ${shown(file)}`),
    ...compareFiles(files).map(({ kind, file }) => `${kind === 'surplus' ? 'remove' : 'write'} ${shown(file.path)}`),
  ]
  return { ...config, changes }
}

/** Asking for a service's settings is asking to hand Airflow's login over to it. */
async function issueLogin(hub: OpenHub, role: HubRole, { observer, signal }: OperationOptions): Promise<void> {
  const access = accessOf(hub.hub, hub.target)
  await withVault({
    hub,
    observer,
    signal,
    work: (endpoint, client) => writeReaderCredentials(hub, access, { endpoint, client, signal, requested: [role] }),
  })
}

function readerFor({ hub, target }: OpenHub, title: string, { project, process }: ManagedConfigOptions): HubRole {
  if (target.kind !== 'remote')
    throw usageError(
      `${title} cannot reach ${LOCAL_VAULT[target.kind]}`,
      'use -e to select an environment that has a Vault address',
    )
  if (target.airflowWrites === true) throw usageError(...writesNeedAdopt())
  if (hub.teams === 'apart')
    throw usageError(
      `${title} gives all workers the same settings, so it cannot isolate teams`,
      'give each team its own hub and deployment, or remove `teams: apart` from plenum.yaml',
    )
  if ((project ?? process) !== undefined)
    throw usageError(
      `cannot use --project or --for: ${title} gives all processes the same settings`,
      'omit --project and --for',
    )
  const role = roleOf(accessOf(hub, target), { kind: 'airflow' })
  if (role.login !== undefined)
    throw usageError(
      `Plenum supports only AppRole login for ${title}, but this environment uses ${role.login.kind} login`,
      `remove airflow_auth from this environment in plenum.yaml, then run ${plenum('up')}`,
    )
  if (target.agent?.ports[shortRoleName(role)] !== undefined)
    throw usageError(
      `${plenum('agent')} cannot run alongside Airflow on ${title}`,
      "remove Airflow's agent from this environment in plenum.yaml",
    )
  return role
}

function requireReachable(hub: OpenHub, title: string, endpoint: Endpoint): void {
  if (!isDeclared(hub, endpoint))
    throw usageError(
      'refusing to send the secret ID to VAULT_ADDR, which differs from the address in plenum.yaml',
      'unset VAULT_ADDR',
    )
  const address = endpoint.airflowAddress ?? endpoint.address
  if (isLoopback(address))
    throw usageError(
      `${title} cannot reach ${address}`,
      'set airflow_address in plenum.yaml to an address that the service can reach',
    )
  if (endpoint.connection.clientCert !== undefined)
    throw usageError(
      `this environment uses a client certificate, but ${title} cannot store the certificate's key in a private file`,
      'declare an environment whose address does not require a client certificate',
    )
}

function* warningsFor(
  { hub: { airflow, entries } }: OpenHub,
  service: ManagedService,
  address: string,
): Generator<{ text: string; hint?: string }> {
  const installed = service === 'mwaa' ? mwaaProvider(airflow.version) : airflow.provider
  if (!`${installed}.`.startsWith(`${airflow.provider}.`))
    yield {
      text: `MWAA's constraints for Airflow ${airflow.version} pin provider ${installed}, but plenum.yaml specifies ${airflow.provider}. The settings were generated for ${installed}`,
      hint: `set airflow.provider to "${installed}", so that ${plenum('verify')} checks entries against that provider version`,
    }
  for (const text of [...versionWarnings(airflow.version, installed), ...transportWarnings(address)]) yield { text }
  if (entries.some(({ envVars }) => envVars?.some(isForAirflow)))
    yield {
      text: `these settings do not give ${SERVICE_TITLES[service]} the variables under env_vars`,
      hint: "read the values as connections or variables, or set them in the service's own configuration",
    }
  for (const option of airflow.options.keys())
    if (SERVICE_OPTIONS.has(option))
      yield {
        text: `${SERVICE_TITLES[service]} sets option ${option} itself, so the value in Vault is not used. The generated settings omit this option`,
        hint: 'remove the option from airflow.options, unless another Airflow deployment of this hub needs it',
      }
}

const word = (path: string): string => shellQuote(shown(path))

/**
 * A jq filter that merges the new Airflow options into MWAA's current options. The filter fails if `get-environment`
 * printed nothing. It also fails if a value is masked as `***`, because the update would save `***` over the real
 * value.
 */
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
      {
        text: `Add ${PROVIDER} to requirements.txt without a version. MWAA's constraints determine the version.`,
        commands: [],
      },
      ...(hasCa
        ? [
            {
              text: `Add the contents of ${shown(ca)} to MWAA's startup script. These lines write Vault's CA certificate to a file.`,
              commands: [],
            },
          ]
        : []),
      {
        text: 'Upload the changes and update the environment first: Airflow does not start without the provider.',
        commands: [],
      },
      {
        text: 'Load the settings. An update can replace all configuration options, so this command merges the new options with the current ones.',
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
        text: 'Install the provider first, unless the image already has this version. Airflow does not start without the provider.',
        commands: [`${update} --update-pypi-package ${shellQuote(pin)}`],
      },
      ...(hasCa ? [{ text: "Upload Vault's CA.", commands: [copy] }] : []),
      {
        text: 'Load the settings. Anyone who can view the environment can then read the secret ID.',
        commands: [`${update} --flags-file ${word(settings)}`],
      },
    ]
  },
}
