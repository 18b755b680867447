/**
 * What Astro, Amazon MWAA and Cloud Composer take as settings, and what they keep for themselves. It follows the vendors'
 * documentation and source code: no test runs against a service. Pure.
 *
 * None of them gives Airflow a private file, so the keyword arguments with the secret ID are a setting themselves.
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

/** A service runs the database and the broker, and makes the keys. Its value hides a `_cmd` or `_secret` form too. */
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

/** From the constraint files of MWAA's images, oldest first. */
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

/** The provider that MWAA installs with an Airflow. For a release without a row, the one in Airflow's own constraints. */
export function mwaaProvider(airflow: string): string {
  return MWAA_PROVIDERS.findLast(([one]) => `${one}.`.startsWith(`${airflow}.`))?.[1] ?? shippedProvider(airflow)
}

/** The file that the vendor's command loads. @throws {AirflowSettingsError} or AirflowVersionError. */
export function managedSettingsText(
  service: ManagedService,
  given: SettingsOptions & KwargsOptions,
): Sensitive<string> {
  const options = {
    ...given,
    // An older provider fails on the keywords of a newer one.
    providerVersion: service === 'mwaa' ? mwaaProvider(given.airflowVersion) : given.providerVersion,
    caCert: given.caCert && `${CA_FOLDERS[service]}/${MANAGED_CA}`,
    options: given.options?.filter(({ option }) => !SERVICE_OPTIONS.has(option)),
    // MWAA has a default of its own in `[workers]`. Composer documents `[secrets]` alone, which tasks fall back to.
    isWorkerLocal: service !== 'composer',
  }
  return backendKwargs(options).map((text) => {
    const { settings } = withInlineKwargs(
      secretsSettings({ ...options, page: undefined }),
      JSON.parse(text) as Record<string, string>,
    )
    return FORMATS[service](
      settings.map((one) => (one.key.endsWith('_kwargs') ? { ...one, value: inAscii(one.value) } : one)),
    )
  })
}

/** MWAA accepts only printable ASCII, and the Astro CLI has no escape for a quote. */
function inAscii(json: string): string {
  return json.replaceAll(/[^ -~]|'/g, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

const byName = (settings: readonly AirflowSetting[], separator: string): Record<string, string> =>
  Object.fromEntries(settings.map(({ section, key, value }) => [`${section}${separator}${key}`, value]))

const FORMATS: Readonly<Record<ManagedService, (settings: readonly AirflowSetting[]) => string>> = {
  astro: (settings) => settings.map((one) => `${environmentName(one)}='${one.value}'\n`).join(''),
  mwaa: (settings) => `${JSON.stringify(byName(settings, '.'), null, 2)}\n`,
  // A file for `gcloud --flags-file`. On the command line, gcloud would split the keyword arguments at their commas.
  composer: (settings) => `${JSON.stringify({ '--update-airflow-configs': byName(settings, '-') }, null, 2)}\n`,
}

/** The file that brings the CA certificates to a service: for MWAA, lines of its startup script. */
export function managedCaText(service: ManagedService, pem: string): string {
  const text = `${certificatesIn(pem) ?? ''}\n`
  return service === 'mwaa' ? `cat > ${CA_FOLDERS.mwaa}/${MANAGED_CA} <<'END-OF-CA'\n${text}END-OF-CA\n` : text
}
