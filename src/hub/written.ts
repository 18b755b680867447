/**
 * The types of plenum.yaml as users write it, after `schema/` has validated its structure. `normalise.ts` converts
 * them to a `Hub`, and no later step uses them.
 */
import type { AgentRule } from './schema/agent-schema.ts'
import type { MaintenanceSettings } from './schema/maintenance-schema.ts'
import type { WrittenRenames } from './schema/renamed-schema.ts'
import type { WrittenEnvVar } from './schema/env-vars-schema.ts'
import type { AirflowLocation } from './schema/location-schema.ts'
import type { AllowList, Hub, Pipeline } from './hub.ts'
import type { Json } from '../base/sensitive/index.ts'
import type { FileEncoding, LastNewline } from './file-text.ts'

export type WrittenReference =
  | { readonly env: string }
  | WrittenFile
  | { readonly generate: { readonly length: number; readonly alphabet: string } }
  | { readonly prompt: string }
  | { readonly vault: { readonly path: string; readonly field: string } }

type FileForm = { readonly encoding?: FileEncoding; readonly newline?: LastNewline }

type WrittenFile =
  { readonly file: string | ({ readonly path: string } & FileForm) } | ({ readonly file: string } & FileForm)

export type WrittenText = string | WrittenReference | { readonly literal: string }

export interface WrittenSharing {
  readonly shared?: boolean | undefined
  readonly share_with?: readonly string[] | undefined
}

export interface WrittenConnection extends WrittenSharing {
  readonly external?: true | undefined
  readonly rotate?: Json | undefined
  readonly test?: Json | undefined
  readonly uri?: WrittenCredential | undefined
  readonly conn_type?: string | undefined
  readonly description?: WrittenText | undefined
  readonly host?: WrittenText | undefined
  readonly login?: WrittenText | undefined
  readonly password?: WrittenReference | undefined
  readonly schema?: WrittenText | undefined
  readonly port?: number | string | WrittenReference | undefined
  readonly extra?: Readonly<Record<string, Json>> | undefined
}

/** A service secret: either a reference for each field (with an optional `rotate` key), or just `external: true`. */
export type WrittenSecret = Readonly<Record<string, Json>>

/**
 * A project as written in plenum.yaml. Each variable or `extra` value is either a reference or a literal of any shape.
 * `readValue` tells the two apart.
 */
export interface WrittenProject {
  readonly owner?: string | undefined
  readonly vault_name?: string | undefined
  readonly allow?: AllowList | undefined
  readonly connections?: Readonly<Record<string, WrittenConnection>> | undefined
  readonly variables?: Readonly<Record<string, Json>> | undefined
  readonly secrets?: Readonly<Record<string, WrittenSecret>> | undefined
  readonly env_vars?: Readonly<Record<string, WrittenEnvVar>> | undefined
  readonly renamed?: WrittenRenames | undefined
}

/** A credential that Plenum must read before it can connect to Vault. */
export type WrittenCredential = string | { readonly env: string } | WrittenFile

export interface WrittenAuth {
  readonly token?: WrittenCredential | undefined
  readonly approle?:
    | { readonly mount: string; readonly role_id: WrittenCredential; readonly secret_id: WrittenCredential }
    | undefined
}

export type WrittenTexts = string | readonly string[]

export interface WrittenPlatformLogin {
  readonly kubernetes?:
    | {
        readonly mount: string
        readonly service_accounts: readonly string[]
        readonly namespaces: readonly string[]
        readonly audience?: string | undefined
        readonly token_file: string
      }
    | undefined
  readonly jwt?:
    | {
        readonly mount: string
        readonly audience: string
        readonly subject?: WrittenTexts | undefined
        readonly claims?: Readonly<Record<string, WrittenTexts>> | undefined
        readonly token_file: string
      }
    | undefined
}

export interface WrittenVaultTarget {
  readonly address: string
  readonly other_addresses?: readonly string[] | undefined
  readonly airflow_address?: string | undefined
  readonly airflow_credentials_dir?: string | undefined
  readonly namespace?: string | undefined
  readonly ca_cert?: string | undefined
  readonly client_cert?: string | undefined
  readonly client_key?: string | undefined
  readonly auth?: WrittenAuth | undefined
  readonly prefix?: string | undefined
  readonly confined?: boolean | undefined
  readonly airflow_auth?: WrittenPlatformLogin | 'external' | undefined
  readonly team_auth?: Readonly<Record<string, WrittenPlatformLogin>> | undefined
  readonly pipeline?: Pipeline | undefined
  readonly team_pipelines?: Readonly<Record<string, Pipeline>> | undefined
}

export interface WrittenEnvironment {
  readonly vault: 'embedded' | 'service' | WrittenVaultTarget
  readonly listen?: string | undefined
  readonly containers?: boolean | undefined
  readonly airflow_writes?: boolean | 'all' | undefined
  readonly chart_values?: string | undefined
  readonly old_values?: 'kept' | undefined
  readonly airflow_location?: AirflowLocation | undefined
  readonly agent?: AgentRule | undefined
  readonly maintenance?: MaintenanceSettings | undefined
  readonly env_files?: readonly string[] | undefined
  /** Validated by `overrides.ts`. */
  readonly overrides?: unknown
}

export interface WrittenHub {
  readonly version: 1 | '1'
  readonly hub: string
  readonly airflow: {
    readonly version: string
    readonly provider: string
    readonly snowflake_provider?: string | undefined
    readonly options?: Readonly<Record<string, string>> | undefined
    readonly backend?: Hub['airflow']['backend']
    readonly alerts?: readonly string[] | undefined
    readonly compose?: boolean | undefined
    readonly ui_url?: string | undefined
  }
  readonly vault: Hub['vault']
  readonly teams?: 'together' | 'moving' | 'apart' | undefined
  readonly store?: string | undefined
  readonly adopt_except?: readonly string[] | undefined
  readonly env_files: readonly string[]
  readonly environments: Readonly<Record<string, WrittenEnvironment>>
  readonly projects: Readonly<Record<string, WrittenProject>>
}
