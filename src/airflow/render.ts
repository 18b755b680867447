/**
 * Writes Airflow's settings as text: as a file of environment variables, for airflow.cfg, as JSON, or for a compose
 * file. They hold no secret.
 *
 * Any value is possible, because each form escapes it: shell quotes for `set -a; . file`, `%%` for `%` in airflow.cfg,
 * `$$` for `$` in Compose.
 */
import { type AirflowSetting, type AirflowSettings, shellQuote } from './settings.ts'
import { shellWords } from './shell-words.ts'

export type SettingsFormat = 'env' | 'cfg' | 'json'

export function renderSettings({ settings }: AirflowSettings, format: SettingsFormat): string {
  return RENDERERS[format](settings)
}

const RENDERERS: Readonly<Record<SettingsFormat, (settings: readonly AirflowSetting[]) => string>> = {
  env: (settings) =>
    lines(
      '# Airflow reads its secrets from Vault. To use: set -a; . THIS_FILE; set +a',
      ...settings.map((one) => `${environmentName(one)}=${shellQuote(one.value)}`),
    ),
  cfg: (settings) => {
    const sections = [...new Set(settings.map(({ section }) => section))]
    const parts = sections.map((section) => {
      const options = settings.filter((one) => one.section === section)
      return lines(`[${section}]`, ...options.map(({ key, value }) => `${key} = ${value.replaceAll('%', '%%')}`))
    })
    return parts.join('\n')
  },
  json: (settings) =>
    lines(JSON.stringify(Object.fromEntries(settings.map((one) => [environmentName(one), one.value])), null, 2)),
}

/** The file that settings in the `env` format read the backend's keyword arguments from, if they name one. */
export function kwargsFileOf(text: string): string | undefined {
  const [, quoted = ''] = /^AIRFLOW__SECRETS__BACKEND_KWARGS_CMD=(.*)$/m.exec(text) ?? []
  const [program, file] = shellWords(shellWords(quoted)?.[0] ?? '') ?? []
  return program === 'cat' ? file : undefined
}

/** How to run a container of Airflow so that it finds its Vault. */
export interface ComposeService {
  readonly settings: AirflowSettings
  /** The id of the user who owns the files that the container reads. `unknown` if they are on another machine. */
  readonly user: number | 'unknown' | undefined
  /** Absolute paths of files and folders. The container gets each one at the same path. */
  readonly mounts: readonly string[]
  /** The name by which the container reaches its host, if it has to. */
  readonly host: string | undefined
  /** Whether the container uses the network of its host, because its Vault listens on loopback alone. */
  readonly sharesNetwork: boolean
  /** Which services these lines are for. Default: all of Airflow. */
  readonly purpose?: string | undefined
  /** The arguments of `airflow`. Default: the service keeps its own. */
  readonly command?: readonly string[] | undefined
}

const ASK_FOR_USER = '${AIRFLOW_UID:?set it to the owner of the credentials}'

/** Returns the lines to add to a service in a compose file. */
export function renderComposeService(service: ComposeService): string {
  const { settings, user, mounts, host, sharesNetwork, purpose, command } = service
  const text = (value: string): string => JSON.stringify(value.replaceAll('$', '$$$$'))
  return lines(
    `# for ${purpose ?? 'every Airflow service, for example under x-airflow-common'}`,
    ...(command === undefined ? [] : [`command: [${command.map(text).join(', ')}]`]),
    ...(user === undefined ? [] : [`user: "${user === 'unknown' ? ASK_FOR_USER : user}:0"`]),
    ...(sharesNetwork ? ['network_mode: host'] : []),
    ...(host === undefined ? [] : ['extra_hosts:', `  - ${text(`${host}:host-gateway`)}`]),
    'environment:',
    ...settings.settings.map((one) => `  ${environmentName(one)}: ${text(one.value)}`),
    ...(mounts.length === 0 ? [] : ['volumes:']),
    ...mounts.flatMap((path) => [
      '  - type: bind',
      `    source: ${text(path)}`,
      `    target: ${text(path)}`,
      '    read_only: true',
      '    bind: { create_host_path: false }',
    ]),
  )
}

/** The environment variable for this setting. */
export function environmentName({ section, key }: AirflowSetting): string {
  return `AIRFLOW__${section.toUpperCase()}__${key.toUpperCase()}`
}

function lines(...all: readonly string[]): string {
  return `${all.join('\n')}\n`
}
