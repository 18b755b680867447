/**
 * The structure of plenum.yaml, with the description that editors show for each key. This one definition checks the
 * file (`explain.ts` puts its errors into words) and gives the JSON Schema (`json-schema.ts`).
 *
 * It covers the structure only. Ids, paths, addresses and everything that concerns two places of the file are checked
 * by the rules (`rules/`).
 */
import { z } from 'zod'
import type { Json } from '../base/sensitive/index.ts'
import { AGENT, AGENT_KEYS } from './agent-schema.ts'
import { MIN_CHARACTERS, alphabetOf, DEFAULT_RECIPE } from './alphabets.ts'
import { DIFFERENCES } from './differences-schema.ts'
import { FILE_ENCODINGS, LAST_NEWLINES } from './file-text.ts'
import { PIPELINE, PIPELINE_KEYS } from './pipeline-schema.ts'
import { PLATFORM_LOGIN, PLATFORM_LOGIN_KEYS } from './platform-login-schema.ts'
import { parsePort, PORT_RANGE } from './port.ts'
import { isRotationRule, ROTATE } from './rotation-rule.ts'
import { ALLOW, ALLOW_KEYS, SHARING, TEAMS, VAULT_NAME } from './teams-schema.ts'
import type { WrittenHub, WrittenVaultTarget } from './written.ts'

/** How long a generated value may be, both ends included. */
export const LENGTH_RANGE = { least: 8, most: 1024 } as const
export const DEFAULT_LENGTH: number = DEFAULT_RECIPE.length
export const VAULT_DEFAULTS: WrittenHub['vault'] = {
  mount: 'secret',
  connections: 'airflow/connections',
  variables: 'airflow/variables',
  projects: 'projects',
}
/** The form of an environment variable's name. */
export const ENV_NAME: RegExp = /^[A-Za-z_][A-Za-z0-9_]*$/

const nonEmpty = z.string().min(1)
/** Lets editors accept a number without quotes. Plenum itself gets a text, because `text-places.ts` makes one of it. */
const TEXT_OR_NUMBER = { type: ['string', 'number'] } as const

const env = z.strictObject({ env: z.string().regex(ENV_NAME) }).meta({
  description:
    'The environment variable of this name: from the process environment, else from the first of env_files that has it.',
})
const fileForm = {
  encoding: z.enum(FILE_ENCODINGS).exactOptional().meta({
    description:
      'base64 for a file that is not text: its bytes are stored as base64. latin1 or windows-1252 for the text of an old editor. When left out: UTF-8, or UTF-16 with its byte order mark.',
  }),
  newline: z.enum(LAST_NEWLINES).exactOptional().meta({
    description:
      'Whether the newline at the end of the file is kept. When left out: dropped, but kept in base64 and in a PEM text.',
  }),
}
const file = z
  .strictObject({
    file: z.union([
      nonEmpty,
      z.strictObject({
        path: nonEmpty.meta({ description: 'A relative path begins at the folder of plenum.yaml.' }),
        ...fileForm,
      }),
    ]),
  })
  .meta({
    id: 'file',
    description:
      'The text of this file, without one newline at its end; a PEM text keeps it. A relative path begins at the folder of plenum.yaml.',
    examples: [{ file: './key.pem' }, { file: { path: './keytab', encoding: 'base64' } }],
  })
/**
 * The short form of a file with its encoding. It is for places where a mapping with several keys cannot be the value
 * itself.
 */
const shortFile = z.strictObject({ file: nonEmpty, ...fileForm }).meta({
  id: 'fileWithEncoding',
  description: 'A file, with its encoding.',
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
          description: `Characters, from ${LENGTH_RANGE.least} to ${LENGTH_RANGE.most}; ${DEFAULT_LENGTH} when left out.`,
        }),
      alphabet: z
        .string()
        .refine((text) => alphabetOf(text) !== undefined)
        .default('alphanumeric')
        .meta({
          description: `alphanumeric (when left out), hex, base64url, printable, or the characters themselves: at least ${MIN_CHARACTERS} different ones, visible ASCII.`,
          examples: ['alphanumeric', 'hex', 'base64url', 'printable'],
        }),
    }),
  })
  .meta({
    description: 'Made at random when Vault has no value yet, and kept ever after.',
    examples: [{ generate: {} }, { generate: { length: 40, alphabet: 'hex' } }],
  })
const prompt = z
  .strictObject({ prompt: nonEmpty })
  .meta({ description: 'Asked on the terminal, with this question, when Vault has no value yet; kept ever after.' })
const vault = z
  .strictObject({
    vault: z.strictObject({
      path: nonEmpty.meta({ description: 'Path below the mount, without the mount and without data/.' }),
      field: nonEmpty.meta({ description: 'Key in the data of that entry.' }),
    }),
  })
  .meta({ description: 'Copied from another entry of the same KV mount.' })

const anywhere = [env, file, generate, prompt, vault] as const
const references = [...anywhere, shortFile] as const
const text = z.union([
  z.string().meta(TEXT_OR_NUMBER),
  ...references,
  z
    .strictObject({ literal: z.string() })
    .meta({ description: 'Exactly this text, which is not a secret although it looks like one.' }),
])
const textOf = (description: string): typeof text => text.meta({ description })

/** Any JSON; `document.ts` lets nothing else through. `readValue` decides what it means. */
const anything = z.unknown() as z.ZodType<Json>
const literal = z.strictObject({ literal: anything }).meta({
  description:
    'Exactly this value, where it would otherwise be read as a reference or a secret: { literal: { env: prod } } is the object {"env": "prod"}.',
})
const anyValue = z.union([z.string(), z.number(), z.boolean(), ...anywhere, literal, anything])

const external = z
  .literal(true)
  .meta({ description: 'Someone else writes this entry: it has to exist in Vault, and Plenum never touches it.' })

const connection = z
  .strictObject({
    external: external.optional(),
    uri: z
      .union([z.string(), env, file, shortFile])
      .optional()
      .meta({
        description:
          'The whole connection as a URI, as AIRFLOW_CONN_… variables hold it. No other field except description is allowed with it. Has to be a reference if it has a password.',
        examples: [{ env: 'SHOP_URL' }],
      }),
    conn_type: nonEmpty.optional().meta({
      description: 'The connection type, as Airflow names it: http, postgres, google_cloud_platform, ...',
      examples: ['http', 'postgres', 'generic'],
    }),
    description: textOf('Shown in Airflow. Not secret.').optional(),
    host: textOf('Host name, address or URL. Never with a password in it.').optional(),
    login: textOf('User name, account or key id.').optional(),
    password: z
      .union(references)
      .optional()
      .meta({ description: 'A secret: always a reference, never the password itself.' }),
    schema: textOf('Database, schema or, for http, the protocol.').optional(),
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
      .meta({ description: `A number from ${PORT_RANGE.least} to ${PORT_RANGE.most}.` }),
    extra: z.record(z.string(), anyValue).optional().meta({
      description:
        'Everything else the connection type knows. Values keep their types. A mapping with one key that is env, file, generate, prompt or vault is a reference, also further down; write { literal: { env: prod } } for an object that has such a key itself. Secrets have to be references; { literal: … } also says that a value is not a secret.',
    }),
    rotate: ROTATE.optional(),
    ...SHARING,
  })
  .meta({
    description: 'An Airflow connection. Its id is the conn_id.',
    anyOf: [{ required: ['conn_type'] }, { required: ['uri'] }, { required: ['external'] }],
  })

const variable = z.union([z.strictObject({ external }), ...anyValue.options]).meta({
  description:
    'An Airflow variable. A text is stored as it is; numbers, true, false, lists and mappings are stored as JSON text, as `deserialize_json=True` reads them. References as everywhere; { literal: … } for a mapping that looks like one. A secret needs a reference; { literal: … } also says that a value is not a secret. With teams apart, { value: …, shared: true } or share_with shares it.',
})

const rotatedSecret = z.object({ rotate: ROTATE.refine(isRotationRule) }).catchall(z.union(references))
const secret = z.union([z.strictObject({ external }), z.record(z.string(), z.union(references)), rotatedSecret]).meta({
  description: "A secret of the project's own services, which Airflow does not read. Every field is a reference.",
})

const project = z
  .strictObject({
    owner: z
      .string()
      .min(1)
      .max(512)
      .optional()
      .meta({ description: 'Whom to ask. Written to the metadata of every entry of the project.' }),
    vault_name: VAULT_NAME,
    allow: ALLOW,
    connections: z.record(z.string(), connection).optional().meta({ description: 'Airflow connections by conn_id.' }),
    variables: z.record(z.string(), variable).optional().meta({ description: 'Airflow variables by key.' }),
    secrets: z.record(z.string(), secret).optional().meta({
      description:
        "Secrets of the project's own services, at <vault.projects>/<project>/<name>. Only the project's role reads them.",
    }),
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
          .meta({ description: 'Where the AppRole method is mounted, below auth/; approle when left out.' }),
        role_id: credential.meta({ description: 'Not secret: may be written here as text.' }),
        secret_id: credential.meta({ description: 'Secret: { env: … } or { file: … }.' }),
      })
      .optional()
      .meta({ description: 'Log in with an AppRole.' }),
  })
  .meta({
    description:
      'How to log in to this Vault: exactly one of token and approle. Left out: VAULT_TOKEN, else ~/.vault-token.',
  })

const vaultTarget = z
  .strictObject({
    address: nonEmpty.meta({ description: 'URL of the server, for example https://vault.example.com:8200' }),
    other_addresses: z
      .array(nonEmpty)
      .optional()
      .meta({
        description:
          'URLs of further nodes of the same cluster. Plenum asks the active one, and another when that does not answer.',
        examples: [['https://vault-2.example.com:8200', 'https://vault-3.example.com:8200']],
      }),
    airflow_address: nonEmpty.optional().meta({
      description: 'The one URL that Airflow uses: a name or a load balancer in front of all nodes. Left out: address.',
      examples: ['https://vault.example.com:8200'],
    }),
    airflow_credentials_dir: nonEmpty.optional().meta({
      description:
        "The absolute path on Airflow's machines to which the folders of its roles are copied or mounted. Airflow's settings name the files there. Left out: .plenum/credentials/ENVIRONMENT on this machine.",
      examples: ['/etc/plenum'],
    }),
    namespace: nonEmpty.optional().meta({ description: 'Vault namespace, where the server has them.' }),
    ca_cert: nonEmpty
      .optional()
      .meta({ description: 'File with the CA certificates (PEM) that the certificate of the server is checked with.' }),
    client_cert: nonEmpty
      .optional()
      .meta({ description: 'File with the client certificate (PEM), where the server asks for one.' }),
    client_key: nonEmpty.optional().meta({ description: 'File with the key (PEM) of client_cert.' }),
    auth: auth.optional(),
    confined: z.boolean().optional().meta({
      description:
        "Vault's administrator writes the mounts, policies and roles, which `plenum admin` prints. No role of the hub can change a policy.",
    }),
    airflow_auth: PLATFORM_LOGIN.optional().meta({
      description:
        'How Airflow logs in with the identity that its platform gives it: exactly one of kubernetes and jwt. Left out: with AppRole, and a secret_id that `plenum up` issues.',
    }),
    team_auth: z.record(z.string(), PLATFORM_LOGIN).optional().meta({
      description: 'With teams apart: how the workers of each project log in, written as airflow_auth is.',
    }),
    pipeline: PIPELINE.optional().meta({
      description: 'The pipeline that signs in with its own token and applies the hub. `plenum ci` writes this.',
    }),
    team_pipelines: z
      .record(z.string(), PIPELINE)
      .optional()
      .meta({ description: 'With teams apart: the pipeline of each project, written as pipeline is.' }),
  })
  .meta({ description: 'A Vault or OpenBao that is already there.' })

const environment = z
  .strictObject({
    vault: z
      .union([z.literal('embedded'), vaultTarget])
      .meta({ description: 'embedded (the server that `plenum up` starts), or how to reach a Vault.' }),
    listen: nonEmpty.optional().meta({
      description:
        "Where the embedded server listens for containers as well, with TLS: the address of Docker's bridge, and a port.",
      examples: ['172.17.0.1:8200'],
    }),
    containers: z.boolean().optional().meta({
      description: 'Airflow runs in containers: `plenum up` writes the folder of credentials that they mount.',
    }),
    agent: AGENT.optional().meta({
      description: 'Airflow reads through `plenum agent`, which outlasts an outage of Vault.',
    }),
    ...DIFFERENCES,
  })
  .meta({ description: 'One place where this hub lives. Chosen with -e.' })

const path = (description: string, usual: string): z.ZodDefault<z.ZodString> =>
  nonEmpty.default(usual).meta({ description })

const hub = z
  .strictObject({
    version: z.literal([1, '1']).meta({ description: 'Version of this file format: 1.' }),
    hub: nonEmpty.meta({
      description: 'Name of the hub, lower case. Part of the names of its policies and roles in Vault.',
    }),
    airflow: z
      .strictObject({
        version: nonEmpty.meta({
          ...TEXT_OR_NUMBER,
          description: 'Version of Airflow. Decides which settings Plenum writes for it.',
          examples: ['3.3', '2.11'],
        }),
        provider: nonEmpty.meta({
          ...TEXT_OR_NUMBER,
          description: 'Version of apache-airflow-providers-hashicorp. Decides how secrets are read.',
          examples: ['4.8', '4.8.4'],
        }),
        options: z
          .record(z.string(), nonEmpty)
          .optional()
          .meta({
            description:
              "Airflow's own options that it reads from Vault. Each names a secret, <project>/<name>, which has the option in its field `value`.",
            examples: [{ 'core.fernet_key': 'platform/fernet_key' }],
          }),
        page: z.boolean().optional().meta({
          description:
            'Adds a role that reads no values, and the settings for the page that lists connections and variables inside Airflow.',
        }),
        ui_url: nonEmpty.optional().meta({
          description: "Address of Plenum's web UI, which that page links to. Default: http://127.0.0.1:8190.",
          examples: ['https://plenum.example.com'],
        }),
      })
      .meta({ description: 'The Airflow that reads the secrets.' }),
    vault: z
      .strictObject({
        mount: path('Where the KV version 2 engine is mounted; secret when left out.', VAULT_DEFAULTS.mount),
        connections: path(
          'Folder of the connections below the mount; airflow/connections when left out.',
          VAULT_DEFAULTS.connections,
        ),
        variables: path(
          'Folder of the variables below the mount; airflow/variables when left out.',
          VAULT_DEFAULTS.variables,
        ),
        projects: path(
          "Folder of the projects' own secrets below the mount; projects when left out.",
          VAULT_DEFAULTS.projects,
        ),
      })
      .default(VAULT_DEFAULTS)
      .meta({ description: 'Where the entries are in Vault. Paths are written without the mount and without data/.' }),
    teams: TEAMS,
    store: nonEmpty.optional().meta({
      description:
        'A name, not a path. The embedded server keeps its data in ~/.local/share/plenum/stores/NAME, where `git clean` does not delete it. Left out: in .plenum.',
      examples: ['analytics-5f3a9c1e'],
    }),
    env_files: z
      .array(nonEmpty)
      .default([])
      .meta({
        description:
          'Files read for env references, after the process environment; the first that has a variable wins. Read as python-dotenv does, but ${NAME} is left alone in single quotes.',
        examples: [['.env']],
      }),
    environments: z
      .record(z.string(), environment)
      .default({ dev: { vault: 'embedded' } })
      .meta({ description: 'Where this hub lives. When left out: dev, with the embedded server.' }),
    projects: z
      .record(z.string(), project)
      .meta({ description: 'The projects that share the hub, by name (lower case).' }),
  })
  .meta({ title: 'plenum.yaml', description: 'An Airflow hub and its secrets.' })

/** `project-files.ts` puts what a project's own file has in the place of `file`, so this form never has that key. */
export const WRITTEN_HUB: z.ZodType<WrittenHub> = hub

const projectFile = z
  .strictObject({
    file: nonEmpty.meta({
      description:
        "The project's own file, with what would stand here. A relative path begins at the folder of plenum.yaml.",
      examples: ['projects/trading.yaml'],
    }),
    vault_name: VAULT_NAME,
    allow: ALLOW,
  })
  .meta({ description: 'A project with a file of its own.' })

/** What editors check: plenum.yaml as people write it, and the file of a project. */
export const EDITED_HUB: z.ZodType = hub
  .extend({
    projects: z.record(z.string(), z.union([project, projectFile])).meta(hub.shape.projects.meta() ?? {}),
  })
  .meta(hub.meta() ?? {})
export const EDITED_PROJECT: z.ZodType = project.omit({ vault_name: true, allow: true }).meta({
  title: "A project's own file",
  description:
    'What one team brings to the hub. plenum.yaml names this file:  trading: { file: projects/trading.yaml }',
})

export const VAULT_TARGET: z.ZodType<WrittenVaultTarget> = vaultTarget

/** The kinds of mappings in plenum.yaml. `KNOWN_KEYS` has the keys of each, to suggest the right one. */
export type MappingKind =
  | 'hub'
  | 'airflow'
  | 'vault'
  | 'environment'
  | 'agent'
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
export const KNOWN_KEYS: Readonly<Record<MappingKind, readonly string[]>> = {
  hub: Object.keys(hub.shape),
  airflow: Object.keys(hub.shape.airflow.shape),
  vault: Object.keys(VAULT_DEFAULTS),
  environment: Object.keys(environment.shape),
  agent: AGENT_KEYS,
  target: Object.keys(vaultTarget.shape),
  auth: Object.keys(auth.shape),
  approle: ['mount', 'role_id', 'secret_id'],
  ...PLATFORM_LOGIN_KEYS,
  pipeline: PIPELINE_KEYS,
  project: Object.keys(project.shape),
  allow: ALLOW_KEYS,
  connection: Object.keys(connection.shape),
}
