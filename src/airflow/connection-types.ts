/**
 * Describes the edit form for each connection type. A form lists the standard fields and the `extra` keys that the
 * type's hook reads, with their labels. It also says which of them are secret. Based on the providers of Airflow 3.3.
 * Pure; this file also runs in the browser.
 */
import { normalizeConnType } from './connection.ts'
import { isSensitiveName } from './sensitive-names.ts'

export interface FormField {
  /** The name of a standard field such as `host`, or of one key in `extra`. A dot in the name does not mean nesting. */
  readonly name: string
  readonly label: string
  readonly kind: 'text' | 'number' | 'boolean'
  readonly isSecret: boolean
  /** Whether most connections of this type set the field. */
  readonly isUsual: boolean
}

export interface ConnectionForm {
  readonly title: string
  readonly isKnown: boolean
  /** The standard fields that the hook uses. The list never includes `conn_type`, `description` or `extra`. */
  readonly fields: readonly FormField[]
  /** The standard fields that the hook does not use. The form should still show such a field if it has a value. */
  readonly hidden: readonly FormField[]
  /** The keys of `extra` that the hook is known to read. The list may be incomplete. */
  readonly extra: readonly FormField[]
  /** The label of the `extra` field for this type, such as "Headers" for HTTP. */
  readonly extraLabel: string
  /**
   * The name of the `extra` field that holds the private key for key-pair authentication. If that field is set, the
   * connection's password is the key's passphrase.
   */
  readonly keyPair?: string | undefined
}

const STANDARD = { host: 'Host', port: 'Port', schema: 'Schema', login: 'Login', password: 'Password' }

/** The definition of a type's form. Each standard field maps to its label, or to `false` if it is hidden. */
interface FormDefinition extends Partial<Record<keyof typeof STANDARD, string | false>> {
  readonly title: string
  /**
   * The keys of `extra`, separated by spaces. Each key may have these suffixes: `!` commonly set, `*` secret, `#`
   * number, `?` boolean.
   */
  readonly extra?: string
  readonly extraLabel?: string
  readonly keyPair?: string
}

const NO_ADDRESS = { host: false, port: false, schema: false } as const
const ONLY_EXTRA = { ...NO_ADDRESS, login: false, password: false } as const
const GOOGLE =
  'project! keyfile_dict!* key_path credential_config_file* scope impersonation_chain num_retries# is_anonymous?'
const SSH = {
  schema: false,
  login: 'Username',
  extra: 'key_file private_key* private_key_passphrase* host_key no_host_key_check? conn_timeout#',
} as const

const FORM_DEFINITIONS: Readonly<Record<string, FormDefinition>> = {
  airbyte: {
    title: 'Airbyte',
    host: 'Server URL',
    port: false,
    schema: 'Token URL',
    login: 'Client ID',
    password: 'Client secret',
  },
  aws: {
    title: 'Amazon Web Services',
    ...NO_ADDRESS,
    login: 'Access key ID',
    password: 'Secret access key',
    extra: 'region_name! role_arn! endpoint_url aws_session_token*',
  },
  azure: {
    title: 'Azure',
    ...NO_ADDRESS,
    login: 'Client ID',
    password: 'Secret',
    extra: 'tenantId! subscriptionId! key_path key_json*',
  },
  databricks: {
    title: 'Databricks',
    host: 'Workspace',
    password: 'Token',
    extra: 'http_path service_principal_oauth?',
  },
  dbt_cloud: { title: 'dbt Cloud', ...NO_ADDRESS, host: 'Tenant', login: 'Account ID', password: 'API token' },
  docker: { title: 'Docker', host: 'Registry URL', schema: false, login: 'Username', extra: 'email reauth?' },
  elasticsearch: { title: 'Elasticsearch' },
  fs: { title: 'File path', ...ONLY_EXTRA, extra: 'path!' },
  ftp: { title: 'FTP', extra: 'passive?' },
  gcpbigquery: { title: 'Google BigQuery', ...ONLY_EXTRA, extra: `${GOOGLE} location priority use_legacy_sql?` },
  generic: { title: 'Generic' },
  git: {
    title: 'Git',
    host: 'Repository URL',
    schema: false,
    password: 'Access token',
    extra: 'key_file private_key*',
  },
  google_cloud_platform: { title: 'Google Cloud', ...ONLY_EXTRA, extra: GOOGLE },
  hive_cli: { title: 'Hive client', extra: 'use_beeline? proxy_user principal high_availability?' },
  hiveserver2: { title: 'Hive Server 2' },
  http: { title: 'HTTP', schema: 'Scheme', extraLabel: 'Headers' },
  imap: { title: 'IMAP', extra: 'use_ssl?' },
  jdbc: { title: 'JDBC', ...NO_ADDRESS, host: 'Connection URL', extra: 'driver_class driver_path' },
  kafka: {
    title: 'Apache Kafka',
    ...ONLY_EXTRA,
    extra: 'bootstrap.servers! group.id! security.protocol sasl.mechanism sasl.username sasl.password*',
    extraLabel: 'Configuration',
  },
  kubernetes: {
    title: 'Kubernetes',
    ...ONLY_EXTRA,
    extra: 'in_cluster!? namespace! kube_config_path kube_config* cluster_context disable_verify_ssl?',
  },
  mongo: { title: 'MongoDB', schema: 'Default database', login: 'Username', extra: 'srv? ssl? allow_insecure?' },
  mssql: { title: 'Microsoft SQL Server', schema: 'Database' },
  mysql: { title: 'MySQL', schema: 'Database', extra: 'charset' },
  odbc: { title: 'ODBC', schema: 'Database', extra: 'driver' },
  oracle: { title: 'Oracle', extra: 'service_name! sid' },
  postgres: { title: 'Postgres', schema: 'Database', extra: 'sslmode' },
  redis: { title: 'Redis', schema: false, extra: 'db# ssl? ssl_cert_reqs ssl_ca_certs ssl_check_hostname?' },
  redshift: { title: 'Amazon Redshift', schema: 'Database', login: 'User', extra: 'iam? cluster_identifier' },
  salesforce: {
    title: 'Salesforce',
    ...NO_ADDRESS,
    login: 'Username',
    extra: 'security_token!* domain instance_url consumer_key consumer_secret* private_key*',
  },
  sftp: { title: 'SFTP', ...SSH },
  slack: { title: 'Slack API', ...ONLY_EXTRA, password: 'API token', extra: 'base_url timeout#' },
  slackwebhook: {
    title: 'Slack webhook',
    host: 'Endpoint',
    port: false,
    login: false,
    password: 'Webhook token',
    extra: 'timeout#',
  },
  smtp: {
    title: 'SMTP',
    schema: false,
    extra: 'from_email! disable_tls? disable_ssl? timeout# retry_limit# auth_type',
  },
  snowflake: {
    title: 'Snowflake',
    host: false,
    port: false,
    extra: 'account! warehouse! database! role! region private_key_file private_key_content!* insecure_mode?',
    keyPair: 'private_key_content',
  },
  spark: {
    title: 'Spark',
    schema: false,
    login: false,
    password: false,
    extra: 'queue deploy-mode spark-binary namespace principal keytab*',
  },
  sqlite: { title: 'SQLite', host: 'File path' },
  ssh: { title: 'SSH', ...SSH },
  tableau: { title: 'Tableau', extra: 'site_id' },
  trino: { title: 'Trino', extra: 'auth jwt__token* timezone' },
  vault: {
    title: 'HashiCorp Vault',
    schema: 'Mount',
    extra: 'auth_type! auth_mount_point kv_engine_version# use_tls?',
  },
  wasb: {
    title: 'Azure Blob Storage',
    ...NO_ADDRESS,
    host: 'Account URL',
    password: 'Key',
    extra: 'connection_string* shared_access_key* sas_token* tenant_id',
  },
}

/** The connection types that have a dedicated form. */
export const CONNECTION_TYPES: readonly string[] = Object.keys(FORM_DEFINITIONS)

/** Connection types that have a hook in an Airflow 3.3 provider, but no form definition in this file. */
export const OTHER_CONNECTION_TYPES: readonly string[] = `
  adb_spark adls alibaba_cloud apprise arangodb asana athena azure_batch azure_container_instance azure_container_registry
  azure_container_volume azure_cosmos azure_data_explorer azure_data_factory azure_data_lake azure_fileshare
  azure_service_bus azure_synapse cassandra chime clickhouse cloudant cohere datadog dataprep dingding discord drill druid
  emr exasol facebook_social gcp_looker gcpcloudsql gcpcloudsqldb gcpspanner gcpssh github google_ads gremlin grpc
  hive_metastore iceberg impala influxdb jenkins jira kylin leveldb livy maxcompute msgraph neo4j openai openfaas opsgenie
  oss package_index pagerduty pagerduty_events pig_cli pinecone pinot pinot_admin powerbi presto psrp qdrant samba segment
  spark_connect spark_jdbc spark_sql telegram teradata vertica weaviate webhdfs winrm yandexcloud ydb zendesk`
  .trim()
  .split(/\s+/)

/** Whether one of Airflow's own providers is known to have a hook for exactly this type. */
export function hasHook(connType: string): boolean {
  return connType !== 'generic' && (CONNECTION_TYPES.includes(connType) || OTHER_CONNECTION_TYPES.includes(connType))
}

/** Returns the form for a connection type. An unknown type gets a form with all standard fields. */
export function formOf(connType: string): ConnectionForm {
  const type = normalizeConnType(connType)
  const known = Object.hasOwn(FORM_DEFINITIONS, type) ? FORM_DEFINITIONS[type] : undefined
  const standard = Object.entries(STANDARD).map(([name, usual]): FormField => {
    const label = known?.[name as keyof typeof STANDARD]
    return {
      name,
      label: typeof label === 'string' ? label : usual,
      kind: name === 'port' ? 'number' : 'text',
      isSecret: name === 'password',
      isUsual: label !== false,
    }
  })
  return {
    title: known?.title ?? connType,
    isKnown: known !== undefined,
    fields: standard.filter(({ isUsual }) => isUsual),
    hidden: standard.filter(({ isUsual }) => !isUsual),
    extra: known?.extra?.split(' ').map(extraField) ?? [],
    extraLabel: known?.extraLabel ?? 'Extra',
    keyPair: known?.keyPair,
  }
}

/**
 * Checks whether a connection field is secret. The field is given as a path, such as `['password']` or `['extra',
 * 'keytab']`.
 *
 * Three kinds of field could contain anything, so they always count as secret: a URI, an unknown field, and an `extra`
 * that is stored as one string.
 */
export function isSecretField(connType: string, [first = '', ...below]: readonly string[]): boolean {
  if (first !== 'extra') return !['conn_type', 'description', 'host', 'port', 'schema', 'login'].includes(first)
  // Before Airflow 2.3, the connection forms stored keys with an `extra__<type>__` prefix, which many hooks still
  // accept.
  const key = below[0]?.replace(/^extra__.+?__/, '')
  return (
    key === undefined ||
    below.some(isSensitiveName) ||
    formOf(connType).extra.some(({ name, isSecret }) => isSecret && name === key)
  )
}

function extraField(written: string): FormField {
  const name = written.replaceAll(/[!*#?]/g, '')
  const words = name
    .replaceAll(/[_.-]+|(?=[A-Z])/g, ' ')
    .toLowerCase()
    .replace('sslmode', 'ssl mode')
    .replace('private key content', 'private key')
  return {
    name,
    label: words.replaceAll(/\b(?:arn|aws|ca|db|http|iam|id|json|jwt|kv|sasl?|sid|sql|srv|ssl|tls|url)\b|^./g, (part) =>
      part.toUpperCase(),
    ),
    kind: written.includes('#') ? 'number' : written.includes('?') ? 'boolean' : 'text',
    isSecret: written.includes('*') || isSensitiveName(name),
    isUsual: written.includes('!'),
  }
}
