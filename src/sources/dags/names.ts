/** Heuristics that infer what a value is from its name in DAG code. */
import { isSecretName } from '../../airflow/detect/index.ts'

const SECRET_WORD =
  /(?:^|_)(?:\w*password|passwd|pass$|pwd|secret|token|api_?key|access_key|private_key|credentials?|webhook|passphrase)(?:_|$)/
const NOT_SECRET_WORD =
  /(?:next|page|continuation|sync|request|idempotency)_token|_(?:usage|limit|var|env|location|project|channel|bucket)$/

/**
 * Checks whether a name suggests a secret. There is no value to confirm the guess, so this function matches fewer names
 * than `isSecretName`. For example, `sheet_key` and `next_token` do not match.
 */
export function suggestsSecret(name: string): boolean {
  const words = name
    .replaceAll(/([a-z\d])([A-Z])/g, '$1_$2')
    .replaceAll(/\W/g, '_')
    .toLowerCase()
  if (/(?:^|_)(?:dsn|conn(?:ection)?_string)$/.test(words)) return true
  return SECRET_WORD.test(words) && !NOT_SECRET_WORD.test(words) && isSecretName(name)
}

/** Checks whether an argument or key with this name expects a connection id. */
export function takesConnection(name: string): boolean {
  return /(?:^|_)conn_id$|_conn_name$|^(?:kafka_config_id|connection_id)$/.test(name)
}

/**
 * Checks whether a string looks like an id. URLs, templates and sentences are rejected, because they may contain a
 * secret.
 */
export function isId(text: string): boolean {
  return /^[\p{L}\p{N}_.*/-]{1,250}$/u.test(text)
}

/** Returns the connection or variable that an `AIRFLOW_CONN_*` or `AIRFLOW_VAR_*` environment variable defines. */
export function objectOfName(
  name: string,
): { readonly kind: 'connection' | 'variable'; readonly id: string } | undefined {
  const [, kind, id = ''] = /^AIRFLOW_(CONN|VAR)_(.+)$/.exec(name) ?? []
  return kind === undefined ? undefined : { kind: kind === 'CONN' ? 'connection' : 'variable', id: id.toLowerCase() }
}

/** Checks whether hooks fall back to the machine's identity when this connection does not exist. */
export function fallsBackToMachineIdentity(id: string): boolean {
  return id === 'aws_default' || id === 'google_cloud_default' || id === 'kubernetes_default'
}

const TYPES: readonly (readonly [RegExp, string])[] = [
  [/^(?:S3|Aws|Ecs|Glue|Emr|Athena|Sqs|Sns|Lambda)/, 'aws'],
  [/^(?:GCS|BigQuery|Dataproc|Dataflow|PubSub|CloudRun|GoogleBase)/, 'google_cloud_platform'],
  [/^SimpleHttp/, 'http'],
]

/**
 * Returns the `conn_type` that a common hook or operator expects. Returns undefined for transfer operators, which use
 * two types.
 */
export function connectionTypeOf(className: string): string | undefined {
  if (/To[A-Z]/.test(className)) return undefined
  const plain = /^(?:Postgres|MySql|MsSql|Oracle|Sqlite|Snowflake|Databricks|Http|SSH|SFTP|FTP|Redis|Mongo|Wasb|Smtp)/
  return plain.exec(className)?.[0].toLowerCase() ?? TYPES.find(([start]) => start.test(className))?.[1]
}
