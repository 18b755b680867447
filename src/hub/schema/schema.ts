/**
 * The schema of plenum.yaml, including the description that editors show for each key. It is used both to validate the
 * file (`explain.ts` turns the errors into messages) and to generate the JSON Schema (`json-schema.ts`).
 *
 * The schema only covers structure. Ids, paths, addresses and constraints that span several keys are checked in
 * `rules/`.
 */
import * as z from 'zod'
import type { Json } from '../../base/sensitive/index.ts'
import { AGENT, AGENT_KEYS } from './agent-schema.ts'
import { AIRFLOW, AIRFLOW_KEYS, TEXT_OR_NUMBER } from './airflow-schema.ts'
import { MAINTENANCE, MAINTENANCE_KEYS } from './maintenance-schema.ts'
import { MIN_CHARACTERS, alphabetOf, DEFAULT_RECIPE } from '../alphabets.ts'
import { TEST } from '../declared-test.ts'
import { DIFFERENCES } from './differences-schema.ts'
import { envVarsSchema } from './env-vars-schema.ts'
import { FILE_ENCODINGS, LAST_NEWLINES } from '../file-text.ts'
import { LOCATION, LOCATION_KEYS } from './location-schema.ts'
import { PIPELINE, PIPELINE_KEYS } from './pipeline-schema.ts'
import { PLATFORM_LOGIN, PLATFORM_LOGIN_KEYS } from './platform-login-schema.ts'
import { RENAMED } from './renamed-schema.ts'
import { parsePort, PORT_RANGE } from '../port.ts'
import { isRotationRule, ROTATE } from '../rotation-rule.ts'
import { ALLOW, ALLOW_KEYS, SHARING, TEAMS, VAULT_NAME } from './teams-schema.ts'
import type { WrittenHub, WrittenVaultTarget } from '../written.ts'
import { LOGIN_SETTINGS } from '../rotation-admins.ts'

/** The minimum and maximum length of a generated value, inclusive. */
export const LENGTH_RANGE = { least: 8, most: 1024 } as const
export const DEFAULT_LENGTH: number = DEFAULT_RECIPE.length
export const VAULT_DEFAULTS: WrittenHub['vault'] = {
  mount: 'secret',
  connections: 'airflow/connections',
  variables: 'airflow/variables',
  projects: 'projects',
}
/** Matches a valid environment variable name. */
export const ENV_NAME: RegExp = /^[A-Za-z_][A-Za-z0-9_]*$/

const nonEmpty = z.string().min(1)

const env = z.strictObject({ env: z.string().regex(ENV_NAME) }).meta({
  description:
    'Reads the value from this environment variable. The process environment is checked first, then each file in env_files.',
})
const fileForm = {
  encoding: z.enum(FILE_ENCODINGS).exactOptional().meta({
    description:
      'Encoding of the file. Use base64 to store a binary file as base64, and latin1 or windows-1252 for legacy text files. Default: UTF-8, or UTF-16 if the file has a UTF-16 byte order mark.',
  }),
  newline: z.enum(LAST_NEWLINES).exactOptional().meta({
    description:
      "Whether to keep the file's trailing newline. By default, it is kept for PEM files and base64 encoding, and removed otherwise.",
  }),
}
const file = z
  .strictObject({
    file: z.union([
      nonEmpty,
      z.strictObject({
        path: nonEmpty.meta({
          description: 'Path of the file. Relative paths are resolved from the folder that contains plenum.yaml.',
        }),
        ...fileForm,
      }),
    ]),
  })
  .meta({
    id: 'file',
    description:
      'Reads the value from this file. One trailing newline is removed, except from PEM files. Relative paths are resolved from the folder that contains plenum.yaml.',
    examples: [{ file: './key.pem' }, { file: { path: './keytab', encoding: 'base64' } }],
  })
/**
 * The shorthand `{ file: …, encoding: … }`. It is not available in values that accept any mapping, such as `extra`,
 * where `file` and `encoding` could be the user's own keys.
 */
const shortFile = z.strictObject({ file: nonEmpty, ...fileForm }).meta({
  id: 'fileWithEncoding',
  description: 'Reads the value from this file, using the specified encoding.',
  examples: [{ file: './keytab', encoding: 'base64' }],
})
const generate = z
  .strictObject({
    generate: z.strictObject({
      length: z
        .int()
        .min(LENGTH_RANGE.least)
        .max(LENGTH_RANGE.most)
        .default(DEFAULT_LENGTH)
        .meta({
          description: `Number of characters, from ${LENGTH_RANGE.least} to ${LENGTH_RANGE.most}. Default: ${DEFAULT_LENGTH}.`,
        }),
      alphabet: z
        .string()
        .refine((text) => alphabetOf(text) !== undefined)
        .default('alphanumeric')
        .meta({
          description: `Characters to use: alphanumeric (default), hex, base64url, printable, or a string of at least ${MIN_CHARACTERS} different visible ASCII characters.`,
          examples: ['alphanumeric', 'hex', 'base64url', 'printable'],
        }),
    }),
  })
  .meta({
    description: 'Generates a random value if Vault does not have one yet. An existing value is never replaced.',
    examples: [{ generate: {} }, { generate: { length: 40, alphabet: 'hex' } }],
  })
const prompt = z.strictObject({ prompt: nonEmpty }).meta({
  description:
    'The question to ask in the terminal if Vault does not have a value yet. An existing value is never replaced.',
})
const vault = z
  .strictObject({
    vault: z.strictObject({
      path: nonEmpty.meta({ description: 'Path of the source entry, relative to the mount and without data/.' }),
      field: nonEmpty.meta({ description: 'Field to copy from the source entry.' }),
    }),
  })
  .meta({ description: 'Copies the value from another entry in the same KV mount.' })

const anywhere = [env, file, generate, prompt, vault] as const
const references = [...anywhere, shortFile] as const
const text = z.union([
  z.string().meta(TEXT_OR_NUMBER),
  ...references,
  z
    .strictObject({ literal: z.string() })
    .meta({ description: 'Stores this string as is. Use literal for a harmless value that looks like a secret.' }),
])
const textOf = (description: string): typeof text => text.meta({ description })

/** Accepts any JSON value: `document.ts` has rejected everything else, and `readValue` interprets it later. */
const anything = z.unknown() as z.ZodType<Json>
const literal = z.strictObject({ literal: anything }).meta({
  description:
    'Uses this value as is, instead of treating it as a reference or a secret. For example, { literal: { env: prod } } is the object {"env": "prod"}.',
})
const anyValue = z.union([z.string(), z.number(), z.boolean(), ...anywhere, literal, anything])

const external = z.literal(true).meta({
  description: 'The value is not managed by plenum.yaml. The entry must exist in Vault, and Plenum never modifies it.',
})

const connection = z
  .strictObject({
    external: external.optional(),
    uri: z
      .union([z.string(), env, file, shortFile])
      .optional()
      .meta({
        description:
          'The whole connection as a URI, in the format of AIRFLOW_CONN_… variables. Cannot be combined with any field except description. Must be a reference if the URI contains a password.',
        examples: [{ env: 'SHOP_URL' }],
      }),
    conn_type: nonEmpty.optional().meta({
      description: 'The Airflow connection type, such as http, postgres or google_cloud_platform.',
      examples: ['http', 'postgres', 'generic'],
    }),
    description: textOf('Description shown in Airflow. Not secret.').optional(),
    host: textOf('Host name, address or URL. Must not contain a password.').optional(),
    login: textOf('User name, account or key id.').optional(),
    password: z
      .union(references)
      .optional()
      .meta({ description: 'The password. Must be a reference such as { env: NAME }, never a plaintext value.' }),
    schema: textOf('Database or schema name. For http connections, the protocol.').optional(),
    port: z
      .union([
        z.int().min(PORT_RANGE.least).max(PORT_RANGE.most),
        z
          .string()
          .refine((written) => parsePort(written) !== undefined)
          .meta({ pattern: '^\\s*\\d{1,5}\\s*$' }),
        env,
        file,
        shortFile,
        vault,
      ])
      .optional()
      .meta({ description: `Port number, from ${PORT_RANGE.least} to ${PORT_RANGE.most}.` }),
    extra: z.record(z.string(), anyValue).optional().meta({
      description:
        'Additional settings for the connection type. Values keep their types. At any depth, a mapping whose only key is env, file, generate, prompt or vault is a reference. To store such a mapping as data, write { literal: { env: prod } }. Secrets must be references. Use { literal: … } to mark a value as not secret.',
    }),
    rotate: ROTATE.optional(),
    test: TEST.optional(),
    ...SHARING,
  })
  .meta({
    description: 'An Airflow connection. The key is its conn_id.',
    anyOf: [{ required: ['conn_type'] }, { required: ['uri'] }, { required: ['external'] }],
  })

const variable = z.union([z.strictObject({ external }), ...anyValue.options]).meta({
  description:
    'An Airflow variable. Strings are stored as is. Numbers, booleans, lists and mappings are stored as JSON, for use with `deserialize_json=True`. Secrets must be references. Use { literal: … } for a mapping that looks like a reference, or to mark a value as not secret. With `teams: apart`, share the variable with { value: …, shared: true } or { value: …, share_with: [PROJECT] }.',
})

const rotatedSecret = z.object({ rotate: ROTATE.refine(isRotationRule) }).catchall(z.union(references))
export const LOGIN_SETTING: z.ZodType = anything
  .refine((value) => Number.isInteger(value) || text.safeParse(value).success)
  .meta({ description: 'A setting of the login, as in a connection: a literal or a reference.' })
const loginSecret = z
  .object(Object.fromEntries(LOGIN_SETTINGS.map((name) => [name, LOGIN_SETTING.optional()])))
  .extend({ login: LOGIN_SETTING, rotate: ROTATE.refine(isRotationRule).optional() })
  .catchall(z.union(references)) as z.ZodType<Record<string, Json>>
const secret = z
  .union([z.strictObject({ external }), z.record(z.string(), z.union(references)), rotatedSecret, loginSecret])
  .meta({
    description:
      "A service secret, used by the project's own services and not by Airflow. Every field must be a reference, except a login and its settings, such as host and port.",
  })

const envVars = envVarsSchema({ external, ...Object.assign({}, ...anywhere.map(({ shape }) => shape)), ...fileForm })

const project = z
  .strictObject({
    owner: z
      .string()
      .min(1)
      .max(512)
      .optional()
      .meta({ description: 'Contact for this project. Written to the metadata of each of its entries.' }),
    vault_name: VAULT_NAME,
    allow: ALLOW,
    connections: z.record(z.string(), connection).optional().meta({ description: 'Airflow connections by conn_id.' }),
    variables: z.record(z.string(), variable).optional().meta({ description: 'Airflow variables by key.' }),
    secrets: z.record(z.string(), secret).optional().meta({
      description:
        "Secrets for the project's own services, stored at <vault.projects>/<project>/<name>. Airflow reads only those that env_vars or airflow.options name.",
    }),
    env_vars: envVars.schema,
    renamed: RENAMED,
  })
  .meta({ description: 'The connections, variables and secrets of one team.' })

const credential = z.union([z.string(), env, file, shortFile])
const auth = z
  .strictObject({
    token: credential.optional().meta({ description: 'A Vault token, as { env: … } or { file: … }.' }),
    approle: z
      .strictObject({
        mount: nonEmpty
          .default('approle')
          .meta({ description: 'Mount path of the AppRole auth method, under auth/. Default: approle.' }),
        role_id: credential.meta({ description: 'The role ID. It is not secret, so it may be written in plaintext.' }),
        secret_id: credential.meta({ description: 'The secret ID, as { env: … } or { file: … }.' }),
      })
      .optional()
      .meta({ description: 'Log in with an AppRole.' }),
  })
  .meta({
    description:
      'How to log in to this Vault. Set either token or approle. Default: the token in VAULT_TOKEN, then ~/.vault-token.',
  })

const vaultTarget = z
  .strictObject({
    address: nonEmpty.meta({ description: 'URL of the server, for example https://vault.example.com:8200' }),
    other_addresses: z
      .array(nonEmpty)
      .optional()
      .meta({
        description:
          'URLs of the other nodes in the cluster. Plenum uses the active node. If that node does not respond, Plenum tries the others.',
        examples: [['https://vault-2.example.com:8200', 'https://vault-3.example.com:8200']],
      }),
    airflow_address: nonEmpty.optional().meta({
      description:
        'The URL that Airflow uses, such as a DNS name or load balancer in front of all nodes. Default: the same as the `address` setting.',
      examples: ['https://vault.example.com:8200'],
    }),
    airflow_credentials_dir: nonEmpty.optional().meta({
      description:
        "Where Airflow's machines keep the folders with Airflow's role IDs and secret IDs. Must be an absolute path. Copy or mount those folders there. Airflow's settings refer to files under this path. Default: .plenum/credentials/ENVIRONMENT on this machine.",
      examples: ['/etc/plenum'],
    }),
    namespace: nonEmpty.optional().meta({ description: 'Vault namespace, if the server supports namespaces.' }),
    prefix: nonEmpty.optional().meta({
      description:
        'Lets several environments share one Vault. This environment stores its entries under PREFIX/, and its roles and policies are named plenum-HUB.PREFIX-…. Use lower-case letters, digits and underscores.',
      examples: ['staging'],
    }),
    ca_cert: nonEmpty
      .optional()
      .meta({ description: "File with the CA certificates (PEM) used to verify the server's certificate." }),
    client_cert: nonEmpty
      .optional()
      .meta({ description: 'File with the client certificate (PEM), if the server requires one.' }),
    client_key: nonEmpty.optional().meta({ description: 'File with the private key (PEM) for client_cert.' }),
    auth: auth.optional(),
    confined: z.boolean().optional().meta({
      description:
        "Set to true if a Vault administrator creates the mounts, policies and roles, using the output of `plenum admin`. None of the hub's roles can then change a policy.",
    }),
    airflow_auth: z
      .union([z.literal('external'), PLATFORM_LOGIN])
      .optional()
      .meta({
        description:
          'How Airflow logs in to Vault without a secret ID. Set either kubernetes or jwt, or use external to keep a login that you manage yourself. By default, Airflow uses AppRole with a secret ID issued by `plenum up`.',
      }),
    team_auth: z.record(z.string(), PLATFORM_LOGIN).optional().meta({
      description:
        "How each project's workers log in, in the same format as airflow_auth. For use with `teams: apart`.",
    }),
    pipeline: PIPELINE.optional().meta({
      description:
        "The CI pipeline that applies plenum.yaml. It logs in to Vault with the CI system's JWT. Written by `plenum ci`.",
    }),
    team_pipelines: z.record(z.string(), PIPELINE).optional().meta({
      description: "Each project's CI pipeline, in the same format as pipeline. For use with `teams: apart`.",
    }),
  })
  .meta({ description: 'An existing Vault or OpenBao server.' })

const environment = z
  .strictObject({
    vault: z.union([z.enum(['embedded', 'service']), vaultTarget]).meta({
      description:
        'embedded (the server that `plenum up` starts), service (OpenBao in the compose file), or the connection settings for an existing Vault.',
    }),
    // Hosts are upgraded first, and must still load the file.
    listen: nonEmpty
      .optional()
      .meta({ description: 'Run `plenum upgrade`, which removes this key.', deprecated: true }),
    containers: z.boolean().optional().meta({
      description:
        'For an existing Vault: set to true if Airflow runs in containers. `plenum up` then writes a folder with Vault credentials for the containers to mount.',
    }),
    airflow_location: LOCATION.optional().meta({
      description:
        'Where Airflow runs, so that `plenum verify`, `why` and `test` can ask it. Set one of python, compose, kubernetes and command.',
    }),
    airflow_writes: z
      .union([z.boolean(), z.literal('all')])
      .optional()
      .meta({
        description:
          "Whether Airflow's UI and REST API change this Vault: `true` for connections, `all` for variables too. Otherwise they show Vault's entries read-only. Default: `all` for the embedded server. `plenum adopt` sets `all` for the Vault service, and asks for an external Vault.",
      }),
    chart_values: nonEmpty.optional().meta({
      description:
        "Written by `plenum adopt`: the file with the generated chart values that give Airflow's pods Plenum's backend and env_vars.",
      examples: ['deploy/values.plenum.yaml'],
    }),
    old_values: z.enum(['kept']).optional().meta({
      description:
        'Written by `plenum adopt` while a Helm release keeps its old values for a rollback. `plenum verify` then only warns about them.',
    }),
    agent: AGENT.optional().meta({
      description: 'Makes Airflow read through `plenum agent`, which keeps serving secrets during a Vault outage.',
    }),
    maintenance: MAINTENANCE.optional().meta({
      description: 'The settings of the maintenance service, which runs backups, rotations, renewals and the monitor.',
    }),
    ...DIFFERENCES,
  })
  .meta({ description: 'An environment of this hub. Select it with -e.' })

const path = (description: string, defaultPath: string): z.ZodDefault<z.ZodString> =>
  nonEmpty.default(defaultPath).meta({ description })

const hub = z
  .strictObject({
    version: z.literal([1, '1']).meta({ description: 'Version of the file format. Must be 1.' }),
    hub: nonEmpty.meta({
      description: "Name of the hub, in lower case. Used in the names of the hub's Vault policies and roles.",
    }),
    airflow: AIRFLOW,
    vault: z
      .strictObject({
        mount: path('Mount path of the KV version 2 engine. Default: secret.', VAULT_DEFAULTS.mount),
        connections: path(
          'Folder for connections, relative to the mount. Default: airflow/connections.',
          VAULT_DEFAULTS.connections,
        ),
        variables: path(
          'Folder for variables, relative to the mount. Default: airflow/variables.',
          VAULT_DEFAULTS.variables,
        ),
        projects: path(
          'Folder for service secrets, relative to the mount. Default: projects.',
          VAULT_DEFAULTS.projects,
        ),
      })
      .default(VAULT_DEFAULTS)
      .meta({
        description: 'Where entries are stored in Vault. Do not include the mount or data/ in the folder paths.',
      }),
    teams: TEAMS,
    store: nonEmpty.optional().meta({
      description:
        "Name (not a path) of the embedded server's store in ~/.local/share/plenum/stores. Clones and worktrees on one machine can share a named store. By default, each has its own.",
      examples: ['analytics-5f3a9c1e'],
    }),
    adopt_except: z
      .array(nonEmpty)
      .optional()
      .meta({
        description:
          'Patterns for the entries, variables and key files that `plenum adopt` leaves in place, in every environment. Written by `plenum adopt --except`.',
        examples: [['slack_default', 'variable:legacy_*']],
      }),
    env_files: z
      .array(nonEmpty)
      .default([])
      .meta({
        description:
          'Files in which env references are looked up, after the process environment. The first file that sets a variable wins. Files are parsed as in python-dotenv, except that ${NAME} is not expanded in single quotes.',
        examples: [['.env']],
      }),
    environments: z
      .record(z.string(), environment)
      .default({ dev: { vault: 'embedded' } })
      .meta({ description: "The hub's environments. Default: one environment, dev, that uses the embedded server." }),
    projects: z
      .record(z.string(), project)
      .meta({ description: 'The projects that share the hub, by name (lower case).' }),
  })
  .meta({ title: 'plenum.yaml', description: 'An Airflow hub and its secrets.' })

/**
 * The schema of plenum.yaml after `project-files.ts` has inlined the project files, so projects never have a `file`
 * key.
 */
export const WRITTEN_HUB: z.ZodType<WrittenHub> = hub

const projectFile = z
  .strictObject({
    file: nonEmpty.meta({
      description:
        "File that contains the project's declarations. Relative paths are resolved from the folder that contains plenum.yaml.",
      examples: ['projects/trading.yaml'],
    }),
    vault_name: VAULT_NAME,
    allow: ALLOW,
  })
  .meta({ description: 'A project that is declared in a separate file.' })

/**
 * The schemas that editors validate against: `EDITED_HUB` for plenum.yaml as users write it, and `EDITED_PROJECT` for a
 * project file.
 */
export const EDITED_HUB: z.ZodType = hub
  .extend({
    projects: z.record(z.string(), z.union([project, projectFile])).meta(hub.shape.projects.meta() ?? {}),
  })
  .meta(hub.meta() ?? {})
export const EDITED_PROJECT: z.ZodType = project.omit({ vault_name: true, allow: true }).meta({
  title: 'Project file',
  description:
    "One team's connections, variables and secrets. Refer to this file from plenum.yaml, for example `trading: { file: projects/trading.yaml }`.",
})

export const VAULT_TARGET: z.ZodType<WrittenVaultTarget> = vaultTarget

/**
 * The kinds of mapping in plenum.yaml. `KNOWN_KEYS` lists the valid keys of each kind, for "did you mean" suggestions.
 */
export type MappingKind =
  | 'hub'
  | 'airflow'
  | 'vault'
  | 'environment'
  | 'agent'
  | keyof typeof MAINTENANCE_KEYS
  | keyof typeof LOCATION_KEYS
  | 'target'
  | 'auth'
  | 'approle'
  | 'airflow_auth'
  | 'kubernetes'
  | 'jwt'
  | 'pipeline'
  | 'project'
  | 'allow'
  | 'connection'
  | 'env_var'
export const KNOWN_KEYS: Readonly<Record<MappingKind, readonly string[]>> = {
  hub: Object.keys(hub.shape),
  airflow: AIRFLOW_KEYS,
  vault: Object.keys(VAULT_DEFAULTS),
  environment: Object.keys(environment.shape),
  agent: AGENT_KEYS,
  ...MAINTENANCE_KEYS,
  ...LOCATION_KEYS,
  target: Object.keys(vaultTarget.shape),
  auth: Object.keys(auth.shape),
  approle: ['mount', 'role_id', 'secret_id'],
  ...PLATFORM_LOGIN_KEYS,
  pipeline: PIPELINE_KEYS,
  project: Object.keys(project.shape),
  allow: ALLOW_KEYS,
  connection: Object.keys(connection.shape),
  env_var: envVars.keys,
}
