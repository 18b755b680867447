/**
 * Finds the database URL and Fernet keys of an Airflow installation. The sources and their order are the same as in
 * Airflow: the environment, airflow.cfg, a `…_CMD` command, the default. In each source, a setting's current name takes
 * precedence over its deprecated names.
 *
 * A `…_SECRET` setting makes Airflow read the value from its secrets backend. Plenum does not resolve such settings,
 * because connecting to that backend itself depends on Airflow's settings. If the database URL is set this way, an
 * error is thrown. If the Fernet keys are set this way, a note is added to `facts`.
 */
import { homedir } from 'node:os'
import { join } from 'node:path'
import { type Sensitive, sensitive } from '../../base/sensitive/index.ts'
import { AirflowDatabaseError } from './errors.ts'
import { type AirflowCfg, parseAirflowCfg } from './airflow-cfg.ts'
import { type DatabaseTarget, parseDsn, sqliteUrl } from './dsn.ts'

export interface EnvLike {
  get(name: string): string | undefined
}

export interface AirflowHomeOptions {
  /** The absolute path of `$AIRFLOW_HOME`. */
  readonly home: string
  readonly env: EnvLike
  /**
   * Runs the command from a `…_CMD` setting and returns its standard output. As in Airflow, no shell is used. `where`
   * is the name of the setting.
   */
  readonly runCommand: (command: string, where: string) => Promise<Sensitive<string>>
  /** Reads a file, or returns undefined if it cannot be read. */
  readonly readFile: (path: string) => string | undefined
}

export interface AirflowSettingsFound {
  readonly target: DatabaseTarget
  /**
   * The environment variable or airflow.cfg option that the URL came from. Undefined if the URL is Airflow's default.
   */
  readonly urlFrom: string | undefined
  /**
   * The value of `[core] fernet_key`: one or more keys, separated by commas. An empty string means that rows are not
   * encrypted. Undefined means that the setting was not found.
   */
  readonly fernetKeys: Sensitive<string> | undefined
  readonly facts: readonly string[]
}

/** @throws {AirflowDatabaseError} */
export async function airflowHomeSettings(options: AirflowHomeOptions): Promise<AirflowSettingsFound> {
  const { home, env, readFile } = options
  const configPath = expand(env.get('AIRFLOW_CONFIG') ?? join(home, 'airflow.cfg'), env)
  const text = readFile(configPath)
  const cfg = parseAirflowCfg(text ?? '', configPath)
  const lookup = new Lookup(options, cfg, configPath)
  const url = await lookup.find(DSN_NAMES)
  const keys = await lookup.find(FERNET_NAMES)
  const schema = await lookup.find(SCHEMA_NAMES)
  if (url.kind === 'secret') {
    throw new AirflowDatabaseError(
      'import-airflow-secret-setting',
      `cannot read the database URL: ${url.where} points to Airflow's secrets backend`,
      {
        hint: 'specify the database with --dsn and the Fernet keys with --fernet-key-file',
      },
    )
  }
  const dsn = url.kind === 'value' ? url.value : sqliteUrl(join(home, 'airflow.db'))
  const target = parseDsn(dsn, schema.kind === 'value' ? { schema: schema.value.reveal() } : {})
  return {
    target,
    urlFrom: url.kind === 'value' ? url.where : undefined,
    fernetKeys: keys.kind === 'value' ? keys.value : undefined,
    facts: [
      ...(text === undefined ? [`${configPath} not found`] : []),
      `database URL from ${url.kind === 'value' ? url.where : "Airflow's default"}`,
      keysFact(keys),
    ],
  }
}

interface Name {
  readonly section: string
  readonly option: string
}

const DSN_NAMES: readonly Name[] = [
  { section: 'database', option: 'sql_alchemy_conn' },
  { section: 'core', option: 'sql_alchemy_conn' },
]
const SCHEMA_NAMES: readonly Name[] = [
  { section: 'database', option: 'sql_alchemy_schema' },
  { section: 'core', option: 'sql_alchemy_schema' },
]
const FERNET_NAMES: readonly Name[] = [{ section: 'core', option: 'fernet_key' }]

type Setting =
  | { readonly kind: 'value'; readonly value: Sensitive<string>; readonly where: string }
  | { readonly kind: 'secret'; readonly where: string }
  | { readonly kind: 'none' }

function keysFact(keys: Setting): string {
  switch (keys.kind) {
    case 'value':
      return keys.value.reveal() === '' ? `no Fernet key (${keys.where} is empty)` : `Fernet keys from ${keys.where}`
    case 'secret':
      return `cannot read the Fernet key, because ${keys.where} points to Airflow's secrets backend: pass --fernet-key-file`
    case 'none':
      return 'no Fernet key found: pass --fernet-key-file'
  }
}

class Lookup {
  readonly #env: EnvLike
  readonly #runCommand: AirflowHomeOptions['runCommand']
  readonly #cfg: AirflowCfg
  readonly #configPath: string

  constructor({ env, runCommand }: AirflowHomeOptions, cfg: AirflowCfg, configPath: string) {
    this.#env = env
    this.#runCommand = runCommand
    this.#cfg = cfg
    this.#configPath = configPath
  }

  /**
   * Finds a setting by searching the sources in Airflow's order. Within each source, the current name is tried before
   * the deprecated names.
   */
  async find(names: readonly Name[]): Promise<Setting> {
    const steps = [
      (name: Name): Promise<Setting> => this.#inEnvironment(name),
      (name: Name): Promise<Setting> => Promise.resolve(this.#inFile(name)),
      (name: Name): Promise<Setting> => this.#byCommand(name),
      (name: Name): Promise<Setting> => Promise.resolve(this.#inBackend(name)),
    ]
    for (const step of steps) {
      for (const name of names) {
        const setting = await step(name)
        if (setting.kind !== 'none') return setting
      }
    }
    return NONE
  }

  async #inEnvironment({ section, option }: Name): Promise<Setting> {
    const name = `AIRFLOW__${section.toUpperCase()}__${option.toUpperCase()}`
    const value = this.#env.get(name)
    if (value !== undefined) return this.#expanded(value, name)
    const command = this.#env.get(`${name}_CMD`)
    if (command !== undefined) return this.#run(command, `${name}_CMD`)
    return this.#env.get(`${name}_SECRET`) === undefined ? NONE : { kind: 'secret', where: `${name}_SECRET` }
  }

  #inFile({ section, option }: Name): Setting {
    const value = this.#cfg.get(section, option)
    // `{FERNET_KEY}` is the placeholder in Airflow's config template. If it is still there, this Airflow has never been
    // started.
    if (value === undefined || value === '{FERNET_KEY}') return NONE
    return this.#expanded(value, this.#place(section, option))
  }

  async #byCommand({ section, option }: Name): Promise<Setting> {
    const command = this.#cfg.get(section, `${option}_cmd`)
    return command === undefined ? NONE : this.#run(command, this.#place(section, `${option}_cmd`))
  }

  #inBackend({ section, option }: Name): Setting {
    const key = this.#cfg.get(section, `${option}_secret`)
    return key === undefined ? NONE : { kind: 'secret', where: this.#place(section, `${option}_secret`) }
  }

  #expanded(value: string, where: string): Setting {
    return { kind: 'value', value: sensitive(expand(value, this.#env)), where }
  }

  async #run(command: string, where: string): Promise<Setting> {
    const output = await this.#runCommand(command, where)
    // Trim the trailing newline, although Airflow does not. A newline is never part of a database URL or a Fernet key.
    return { kind: 'value', value: output.map((text) => text.replace(/\s+$/, '')), where }
  }

  #place(section: string, option: string): string {
    return `${this.#configPath} [${section}] ${option}`
  }
}

const NONE: Setting = { kind: 'none' }

/**
 * Expands `$X`, `${X}` and a leading `~` repeatedly until nothing changes, as Airflow does for every value. Unset
 * variables are left as written.
 */
function expand(text: string, env: EnvLike): string {
  let before = text
  for (let round = 0; round < MAX_ROUNDS; round += 1) {
    const after = before
      .replaceAll(
        /\$(?:(\w+)|\{([^}]*)\})/g,
        (whole, plain?: string, braced?: string) => env.get(plain ?? braced ?? '') ?? whole,
      )
      .replace(/^~(?=\/|$)/, env.get('HOME') ?? homedir())
    if (after === before) return after
    before = after
  }
  return before
}

/**
 * Limits the rounds of expansion, so that a variable that refers to itself cannot cause an endless loop. Airflow has no
 * such limit.
 */
const MAX_ROUNDS = 20
