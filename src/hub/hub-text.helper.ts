/** Test helpers that load a hub from a YAML string and return the hub or its errors and warnings. */
import {
  type FileContent,
  formatHubMessage,
  type Hub,
  type HubFiles,
  type HubMessage,
  type HubResult,
  loadHub,
  type ReferenceCheck,
} from './index.ts'

export interface World {
  readonly env?: Readonly<Record<string, string>>
  /** The files that the hub can read, by absolute path. */
  readonly files?: Readonly<Record<string, FileContent>>
  readonly references?: ReferenceCheck
}

const FILE = '/hub/plenum.yaml'

export const HEAD = `version: 1
hub: example-hub
airflow: { version: "3.3", provider: "4.8" }
`

export function sources({ env = {}, files = {} }: World): {
  env: { get(name: string): string | undefined }
  files: HubFiles
} {
  const isFolder = (path: string): boolean => Object.keys(files).some((file) => file.startsWith(`${path}/`))
  return { env: { get: (name) => env[name] }, files: { read: (path) => files[path], isFolder } }
}

export function load(text: string, world: World = {}): HubResult {
  const { references = 'required' } = world
  return loadHub({ file: FILE, text, ...sources(world), references })
}

/** Returns the loaded hub, or throws an error that lists its problems. */
export function loaded(text: string, world: World = {}): Hub {
  const result = load(text, world)
  if (result.kind === 'hub') return result.hub
  throw new Error(result.errors.map((message) => formatHubMessage(message)).join('\n'))
}

/** Returns the first line of each error and warning, formatted as the user sees it. */
export function shownMessages(result: HubResult): string[] {
  return messagesOf(result).map((message) => formatHubMessage(message, '/hub').split('\n')[0] ?? '')
}

export function messagesOf(result: HubResult): HubMessage[] {
  return [...(result.kind === 'errors' ? result.errors : []), ...result.warnings]
}

/** Returns a plenum.yaml with one project, `trading`, whose body is `lines` indented under it. */
export function project(lines: string): string {
  const body = lines
    .trimEnd()
    .split('\n')
    .map((line) => `    ${line}`)
    .join('\n')
  return `${HEAD}projects:\n  trading:\n${body}\n`
}

/** Returns a plenum.yaml whose project `trading` has its own file, and a `World` in which that file contains `text`. */
export function ownFile(text: FileContent): readonly [hub: string, world: World] {
  return [`${HEAD}projects:\n  trading: { file: projects/trading.yaml }\n`, { files: { [OWN_FILE]: text } }]
}

export const OWN_FILE: string = '/hub/projects/trading.yaml'

/** A complete plenum.yaml that uses everything a hub can declare. */
export const EXAMPLE: string = `# yaml-language-server: $schema=…/plenum.schema.json
version: 1
hub: example-hub

airflow:
  version: "3.3"            # decides import paths, component list, config keys
  provider: "4.8"           # apache-airflow-providers-hashicorp; decides parser and request count

vault:                      # defaults shown
  mount: secret             # KV v2
  connections: airflow/connections
  variables: airflow/variables
  projects: projects

env_files: [.env]           # read for \`env\` references, after the process environment

environments:
  dev:  { vault: embedded }
  prod: { vault: { address: https://vault.example.com:8200, ca_cert: ./ca.pem, auth: { approle: { role_id: { env: ROLE_ID }, secret_id: { file: /run/secrets/sid } } } } }

projects:
  trading:
    owner: trading@example.com
    connections:
      project_trading_ibkr:
        conn_type: http
        host: https://api.ibkr.com
        login: { env: IBKR_ACCOUNT_ID }
        password: { env: IBKR_API_KEY }
        extra: { client_id: 0, read_only: true }
    variables:
      project_trading_symbols: "AAPL,MSFT"          # not secret: may be in plaintext
      project_trading_api_key: { env: TRADING_API_KEY }
    secrets:                                         # for the project's own services: projects/trading/api_keys
      api_keys: { binance: { env: BINANCE_API_KEY } }
`
