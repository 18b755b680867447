/**
 * Generates settings for Astro, Amazon MWAA and Cloud Composer, and lists the options that these services manage
 * themselves. Based on the vendors' documentation and source code; not tested against the real services. Pure.
 *
 * None of these services can give Airflow a private credentials file. The backend kwargs, including the secret ID, are
 * therefore passed directly in an Airflow setting.
 */
import type { Sensitive } from '../base/sensitive/index.ts'
import { certificatesIn } from './ca-text.ts'
import { environmentName } from './render.ts'
import {
  type AirflowSetting,
  backendKwargs,
  type KwargsOptions,
  secretsSettings,
  type SettingsOptions,
  withInlineKwargs,
} from './settings.ts'
import { shippedProvider } from './shipped-provider.ts'

export const MANAGED_SERVICES = ['astro', 'mwaa', 'composer'] as const
export type ManagedService = (typeof MANAGED_SERVICES)[number]

export const SERVICE_TITLES: Readonly<Record<ManagedService, string>> = {
  astro: 'Astro',
  mwaa: 'Amazon MWAA',
  composer: 'Cloud Composer',
}

export const MANAGED_CA = 'plenum-ca.pem'

/** Where Airflow finds the CA certificate on each service. */
const CA_FOLDERS: Readonly<Record<ManagedService, string>> = {
  astro: '/usr/local/airflow/include',
  mwaa: '/usr/local/airflow',
  composer: '/home/airflow/gcs/plugins',
}

/**
 * Options that a managed service such as MWAA sets itself: those for the database, the broker and the keys that it
 * generates. The service's values override even the `_cmd` and `_secret` variants of these options.
 */
export const SERVICE_OPTIONS: ReadonlySet<string> = new Set([
  'api.secret_key',
  'api_auth.jwt_secret',
  'celery.broker_url',
  'celery.result_backend',
  'core.fernet_key',
  'core.sql_alchemy_conn',
  'database.sql_alchemy_conn',
  'database.sql_alchemy_conn_async',
  'webserver.secret_key',
])

/** The provider version of each MWAA release, oldest first. Taken from the constraint files of MWAA's images. */
const MWAA_PROVIDERS: readonly (readonly [airflow: string, provider: string])[] = [
  ['2.9.2', '3.7.1'],
  ['2.10.1', '3.8.0'],
  ['2.10.3', '3.8.0'],
  ['2.11.0', '4.2.0'],
  ['2.11.2', '4.5.0'],
  ['3.0.6', '4.3.2'],
  ['3.2.1', '4.5.2'],
  ['3.3.1', '4.8.0'],
]

/**
 * Returns the provider version that MWAA installs with an Airflow release. For releases not in the table, falls back to
 * Airflow's own constraints.
 */
export function mwaaProvider(airflow: string): string {
  return MWAA_PROVIDERS.findLast(([one]) => `${one}.`.startsWith(`${airflow}.`))?.[1] ?? shippedProvider(airflow)
}

/**
 * Returns the contents of the settings file for the vendor's CLI.
 * @throws {AirflowSettingsError} or AirflowVersionError.
 */
export function managedSettingsText(
  service: ManagedService,
  given: SettingsOptions & KwargsOptions,
): Sensitive<string> {
  const options = {
    ...given,
    // On MWAA, generate kwargs for the provider version that MWAA installs. A provider fails on kwargs that were added
    // in a later version.
    providerVersion: service === 'mwaa' ? mwaaProvider(given.airflowVersion) : given.providerVersion,
    caCert: given.caCert && `${CA_FOLDERS[service]}/${MANAGED_CA}`,
    options: given.options?.filter(({ option }) => !SERVICE_OPTIONS.has(option)),
    // Configure the backend in both `[workers]` and `[secrets]`, because MWAA would otherwise apply its own default to
    // `[workers]`. On Composer, set only `[secrets]`. Composer does not document `[workers]`, and tasks fall back to
    // `[secrets]`.
    isWorkerLocal: service !== 'composer',
  }
  return backendKwargs(options).map((text) => {
    const { settings } = withInlineKwargs(
      secretsSettings({ ...options, packageFolder: undefined }),
      JSON.parse(text) as Record<string, string>,
    )
    return FORMATS[service](
      settings.map((one) => (one.key.endsWith('_kwargs') ? { ...one, value: inAscii(one.value) } : one)),
    )
  })
}

/**
 * Escapes non-ASCII characters and single quotes: MWAA accepts only printable ASCII, and the Astro CLI cannot escape a
 * quote.
 */
function inAscii(json: string): string {
  return json.replaceAll(/[^ -~]|'/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

const byName = (settings: readonly AirflowSetting[], separator: string): Record<string, string> =>
  Object.fromEntries(settings.map(({ section, key, value }) => [`${section}${separator}${key}`, value]))

const FORMATS: Readonly<Record<ManagedService, (settings: readonly AirflowSetting[]) => string>> = {
  astro: (settings) => settings.map((one) => `${environmentName(one)}='${one.value}'\n`).join(''),
  mwaa: (settings) => `${JSON.stringify(byName(settings, '.'), null, 2)}\n`,
  // A file for `gcloud --flags-file`. If the kwargs were passed on the command line, gcloud would split them at commas.
  composer: (settings) => `${JSON.stringify({ '--update-airflow-configs': byName(settings, '-') }, null, 2)}\n`,
}

/**
 * Formats the CA certificates for a managed Airflow service. For MWAA, returns a startup script snippet that writes
 * them to a file. For other services, returns plain PEM text.
 */
export function managedCaText(service: ManagedService, pem: string): string {
  const text = `${certificatesIn(pem) ?? ''}\n`
  return service === 'mwaa' ? `cat > ${CA_FOLDERS.mwaa}/${MANAGED_CA} <<'END-OF-CA'\n${text}END-OF-CA\n` : text
}
