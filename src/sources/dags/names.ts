/** What the names in DAG code say about their values. */
import { isSecretName } from '../../airflow/detect/index.ts'

const SECRET_WORD =
  /(?:^|_)(?:\w*password|passwd|pass$|pwd|secret|token|api_?key|access_key|private_key|credentials?|webhook|passphrase)(?:_|$)/
const ONLY_ABOUT =
  /(?:next|page|continuation|sync|request|idempotency)_token|_(?:usage|limit|var|env|location|project|channel|bucket)$/

/** Stricter than `isSecretName`, which has a value to look at as well: `sheet_key` and `next_token` are no secrets. */
export function namesSecret(name: string): boolean {
  const words = name
    .replaceAll(/([a-z\d])([A-Z])/g, '$1_$2')
    .replaceAll(/\W/g, '_')
    .toLowerCase()
  if (/(?:^|_)(?:dsn|conn(?:ection)?_string)$/.test(words)) return true
  return SECRET_WORD.test(words) && !ONLY_ABOUT.test(words) && isSecretName(name)
}

/** Whether an argument or key of this name takes the id of a connection. */
export function takesConnection(name: string): boolean {
  return /(?:^|_)conn_id$|_conn_name$|^(?:kafka_config_id|connection_id)$/.test(name)
}

/** Addresses, templates and sentences are no ids, and may hold a secret. */
export function isId(text: string): boolean {
  return /^[\p{L}\p{N}_.*/-]{1,250}$/u.test(text)
}

/** The connection or variable that a name of the environment stands for. */
export function objectOfName(
  name: string,
): { readonly kind: 'connection' | 'variable'; readonly id: string } | undefined {
  const [, kind, id = ''] = /^AIRFLOW_(CONN|VAR)_(.+)$/.exec(name) ?? []
  return kind === undefined ? undefined : { kind: kind === 'CONN' ? 'connection' : 'variable', id: id.toLowerCase() }
}

/** Without these connections their hooks use the identity of the machine. */
export function fallsBackOnMachine(id: string): boolean {
  return id === 'aws_default' || id === 'google_cloud_default' || id === 'kubernetes_default'
}

const TYPES: readonly (readonly [RegExp, string])[] = [
  [/^(?:S3|Aws|Ecs|Glue|Emr|Athena|Sqs|Sns|Lambda)/, 'aws'],
  [/^(?:GCS|BigQuery|Dataproc|Dataflow|PubSub|CloudRun|GoogleBase)/, 'google_cloud_platform'],
  [/^SimpleHttp/, 'http'],
]

/** The `conn_type` that a common hook or operator expects. One that transfers has two, and gives none. */
export function connectionTypeOf(className: string): string | undefined {
  if (/To[A-Z]/.test(className)) return undefined
  const plain = /^(?:Postgres|MySql|MsSql|Oracle|Sqlite|Snowflake|Databricks|Http|SSH|SFTP|FTP|Redis|Mongo|Wasb|Smtp)/
  return plain.exec(className)?.[0].toLowerCase() ?? TYPES.find(([start]) => start.test(className))?.[1]
}
