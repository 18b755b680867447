/**
 * Renders Airflow's settings in four formats: env file, airflow.cfg, JSON and Compose. The settings contain no secrets.
 *
 * Values may contain any character, because they are escaped. An env file uses shell quoting, so that `set -a; . file`
 * works. In airflow.cfg, `%` becomes `%%`. In Compose, `$` becomes `$$`.
 */
import { pythonPathLine, pythonPathWith } from './python-path.ts'
import { type AirflowSetting, type AirflowSettings, shellQuote } from './settings.ts'

export type SettingsFormat = 'env' | 'cfg' | 'json'

/** `own` is the PYTHONPATH to keep in JSON, which cannot refer to a variable. */
export function renderSettings(settings: AirflowSettings, format: SettingsFormat, own?: string): string {
  return RENDERERS[format](settings, own)
}

/** Returns the settings as environment variables, for a process whose PYTHONPATH would be `own`. */
export function settingsVariables({ settings, pythonPath }: AirflowSettings, own?: string): Record<string, string> {
  return {
    ...Object.fromEntries(settings.map((one) => [environmentName(one), one.value])),
    ...(pythonPath === undefined ? {} : { PYTHONPATH: pythonPathWith(pythonPath, own) }),
  }
}

const RENDERERS: Readonly<Record<SettingsFormat, (settings: AirflowSettings, own?: string) => string>> = {
  env: ({ settings, pythonPath }) =>
    lines(
      '# Airflow reads its secrets from Vault. To use: set -a; . THIS_FILE; set +a',
      ...settings.map((one) => `${environmentName(one)}=${shellQuote(one.value)}`),
      ...(pythonPath === undefined ? [] : [SYSTEMD_NOTE, pythonPathLine(pythonPath)]),
    ),
  cfg: ({ settings }) => {
    const sections = [...new Set(settings.map(({ section }) => section))]
    const parts = sections.map((section) => {
      const options = settings.filter((one) => one.section === section)
      return lines(`[${section}]`, ...options.map(({ key, value }) => `${key} = ${value.replaceAll('%', '%%')}`))
    })
    return parts.join('\n')
  },
  json: (settings, own) => lines(JSON.stringify(settingsVariables(settings, own), null, 2)),
}

const SYSTEMD_NOTE = '# systemd skips lines with `export`: add this folder to PYTHONPATH in the unit.'

/** The settings that an Airflow container needs to connect to Vault. */
export interface ComposeService {
  readonly settings: AirflowSettings
  /** The UID that owns the container's mounted files. `unknown` if the files are on another machine. */
  readonly user: number | 'unknown' | undefined
  /** Absolute paths of the files and folders to mount. Each is mounted at the same path in the container. */
  readonly mounts: readonly string[]
  /** For a Vault in the same compose file: its service, and the credential folder to mount. */
  readonly vault?: { readonly service: string; readonly source: string; readonly target: string } | undefined
  /** Whether the container uses the host network, which is required when Vault listens only on loopback. */
  readonly sharesNetwork: boolean
  /**
   * Names the Compose services that the generated YAML applies to. Shown in a comment above the YAML. Default: all
   * Airflow services.
   */
  readonly purpose?: string | undefined
  /** The arguments for the `airflow` command. By default, the service's command is not overridden. */
  readonly command?: readonly string[] | undefined
}

const REQUIRED_UID_VARIABLE = '${AIRFLOW_UID:?set it to the UID of the user who owns the credential files}'

/** Returns the lines to add to a service in a compose file. */
export function renderComposeService(service: ComposeService): string {
  const { settings, user, mounts, sharesNetwork, purpose, command, vault } = service
  const text = (value: string): string => JSON.stringify(value.replaceAll('$', '$$$$'))
  const binds = [...mounts.map((path) => ({ source: path, target: path })), ...(vault === undefined ? [] : [vault])]
  return lines(
    `# for ${purpose ?? 'every Airflow service, for example under x-airflow-common'}`,
    ...(command === undefined ? [] : [`command: [${command.map(text).join(', ')}]`]),
    ...(user === undefined ? [] : [`user: "${user === 'unknown' ? REQUIRED_UID_VARIABLE : user}:0"`]),
    ...(sharesNetwork ? ['network_mode: host'] : []),
    ...(vault === undefined ? [] : ['depends_on:', `  ${vault.service}: { condition: service_healthy }`]),
    'environment:',
    ...settings.settings.map((one) => `  ${environmentName(one)}: ${text(one.value)}`),
    ...(settings.pythonPath === undefined
      ? []
      : [`  PYTHONPATH: ${text(settings.pythonPath)} # if the service or its image sets one, add this to it`]),
    ...(binds.length === 0 ? [] : ['volumes:']),
    ...binds.flatMap(({ source, target }) => [
      '  - type: bind',
      `    source: ${text(source)}`,
      `    target: ${text(target)}`,
      '    read_only: true',
      `    bind: { create_host_path: false${vault === undefined ? '' : ', selinux: z'} }`,
    ]),
  )
}

/** Returns the name of the environment variable for a setting. */
export function environmentName({ section, key }: AirflowSetting): string {
  return `AIRFLOW__${section.toUpperCase()}__${key.toUpperCase()}`
}

function lines(...all: readonly string[]): string {
  return `${all.join('\n')}\n`
}
