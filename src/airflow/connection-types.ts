/**
 * The table of connection types: the fields that each type's hook reads, which of them are secret, which belong
 * together, and what form each takes. Based on the providers of Airflow 3.4.
 * Pure; this file also runs in the browser.
 */
import { normalizeConnType } from './connection.ts'
import { isSensitiveName } from './sensitive-names.ts'

export interface FormField {
  /** The name of a standard field such as `host`, or of one key in `extra`. A dot in the name does not mean nesting. */
  readonly name: string
  readonly label: string
  /** `object` means that the hook needs an object, and fails on JSON text. */
  readonly kind: 'text' | 'number' | 'boolean' | 'object'
  readonly isSecret: boolean
  /** Whether most connections of this type set the field. */
  readonly isUsual: boolean
}

/** How a type logs in with a private key. Fields are dotted names. */
export interface KeyLogin {
  readonly field: string
  /** The code that loads the key. Google's key is part of a JSON file. */
  readonly reader: 'snowflake' | 'google' | 'paramiko' | 'openssh' | 'cryptography'
  readonly passphrase?: string
  /** The field for the path of a key file, if the hook refuses to have both. */
  readonly path?: string
  /** Other ways to log in that the hook refuses next to the key. */
  readonly excludes?: readonly string[]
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
  readonly key?: KeyLogin | undefined
  /** Whether the user chooses the password, or the service issues it. A `signing` one is issued and never sent. */
  readonly password: 'chosen' | 'issued' | 'signing'
  /** Alternative groups of fields that change together. A field that ends in `?` is optional. */
  readonly credentials: readonly (readonly string[])[]
  /** The fields without which the hook fails. */
  readonly required: readonly string[]
  /** Whether projects use the type for any API, with field names of their own. */
  readonly isApi: boolean
}

const STANDARD = { host: 'Host', port: 'Port', schema: 'Schema', login: 'Login', password: 'Password' }

/** The definition of a type's form. Each standard field maps to its label, or to `false` if it is hidden. */
interface FormDefinition extends Partial<Record<keyof typeof STANDARD, string | false>> {
  readonly title: string
  /**
   * The keys of `extra`, separated by spaces. Each key may have these suffixes: `!` commonly set, `*` secret, `#`
   * number, `?` boolean, `{` object.
   */
  readonly extra?: string
  readonly extraLabel?: string
  readonly key?: KeyLogin
  /** By default, a password is `issued` if it has its own label, such as "API token". */
  readonly passwordIs?: ConnectionForm['password']
  readonly credentials?: readonly string[]
  readonly required?: readonly string[]
  readonly isApi?: true
}

const NO_ADDRESS = { host: false, port: false, schema: false } as const
const ONLY_EXTRA = { ...NO_ADDRESS, login: false, password: false } as const
const GOOGLE = {
  ...ONLY_EXTRA,
  extra:
    'project! keyfile_dict!* key_path credential_config_file* scope impersonation_chain num_retries# is_anonymous?',
  key: {
    field: 'extra.keyfile_dict',
    reader: 'google',
    path: 'extra.key_path',
    excludes: ['extra.credential_config_file', 'extra.key_secret_name', 'extra.is_anonymous'],
  },
} as const
const SSH_KEY = { field: 'extra.private_key', passphrase: 'extra.private_key_passphrase', path: 'extra.key_file' }
const PLAIN_KEY = { field: 'extra.private_key', reader: 'cryptography' } as const
const SSH = {
  schema: false,
  login: 'Username',
  extra: 'key_file private_key* private_key_passphrase* host_key no_host_key_check? conn_timeout# disabled_algorithms{',
  key: { ...SSH_KEY, reader: 'paramiko' },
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
    extra: 'region_name! role_arn! endpoint_url aws_session_token* config_kwargs{ service_config{ assume_role_kwargs{',
    passwordIs: 'signing',
    credentials: [
      'login password extra.aws_session_token?',
      'extra.aws_access_key_id extra.aws_secret_access_key extra.aws_session_token?',
    ],
  },
  azure: {
    title: 'Azure',
    ...NO_ADDRESS,
    login: 'Client ID',
    password: 'Secret',
    extra: 'tenantId! subscriptionId! key_path key_json*{',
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
  gcpbigquery: { title: 'Google BigQuery', ...GOOGLE, extra: `${GOOGLE.extra} location priority use_legacy_sql?` },
  generic: { title: 'Generic', isApi: true },
  git: {
    title: 'Git',
    host: 'Repository URL',
    schema: false,
    password: 'Access token',
    extra: 'key_file private_key*',
    key: { ...SSH_KEY, reader: 'openssh' },
  },
  github: { title: 'GitHub', password: 'Access token', key: PLAIN_KEY },
  google_cloud_platform: { title: 'Google Cloud', ...GOOGLE },
  hive_cli: { title: 'Hive client', extra: 'use_beeline? proxy_user principal high_availability?' },
  hiveserver2: { title: 'Hive Server 2' },
  http: { title: 'HTTP', schema: 'Scheme', extraLabel: 'Headers', isApi: true },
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
  odbc: { title: 'ODBC', schema: 'Database', extra: 'driver connect_kwargs{' },
  oracle: { title: 'Oracle', extra: 'service_name! sid' },
  postgres: { title: 'Postgres', schema: 'Database', extra: 'sslmode sqlalchemy_query{' },
  redis: { title: 'Redis', schema: false, extra: 'db# ssl? ssl_cert_reqs ssl_ca_certs ssl_check_hostname?' },
  redshift: { title: 'Amazon Redshift', schema: 'Database', login: 'User', extra: 'iam? cluster_identifier' },
  salesforce: {
    title: 'Salesforce',
    ...NO_ADDRESS,
    login: 'Username',
    extra: 'security_token!* domain instance_url consumer_key consumer_secret* private_key*',
    key: PLAIN_KEY,
    credentials: ['password extra.security_token?', 'extra.consumer_key extra.consumer_secret'],
  },
  sftp: { title: 'SFTP', ...SSH },
  slack: {
    title: 'Slack API',
    ...ONLY_EXTRA,
    password: 'API token',
    extra: 'base_url timeout#',
    required: ['password'],
  },
  slackwebhook: {
    title: 'Slack webhook',
    host: 'Endpoint',
    port: false,
    login: false,
    password: 'Webhook token',
    extra: 'timeout#',
    required: ['password'],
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
    extra:
      'account! warehouse! database! role! region authenticator private_key_file private_key_content!* insecure_mode? session_parameters{',
    key: {
      field: 'extra.private_key_content',
      reader: 'snowflake',
      passphrase: 'password',
      path: 'extra.private_key_file',
    },
    required: ['extra.account'],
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
  trino: { title: 'Trino', extra: 'auth jwt__token* timezone session_properties{' },
  vault: {
    title: 'HashiCorp Vault',
    schema: 'Mount',
    passwordIs: 'issued',
    extra: 'auth_type! auth_mount_point kv_engine_version# use_tls?',
  },
  wasb: {
    title: 'Azure Blob Storage',
    ...NO_ADDRESS,
    host: 'Account URL',
    password: 'Key',
    extra: 'connection_string* account_key* shared_access_key* sas_token* tenant_id',
  },
}

/** The connection types that have a dedicated form. */
export const CONNECTION_TYPES: readonly string[] = Object.keys(FORM_DEFINITIONS)

/** Connection types that have a hook in an Airflow 3.4 provider, but no form definition in this file. */
export const OTHER_CONNECTION_TYPES: readonly string[] = `
  adb_spark adls alibaba_cloud apprise arangodb asana athena azure_ai_agents azure_ai_search azure_analysis_services
  azure_batch azure_compute azure_container_instance azure_container_registry azure_container_volume azure_cosmos
  azure_data_explorer azure_data_factory azure_data_lake azure_fileshare azure_service_bus azure_synapse cassandra chime
  clickhouse cloudant cohere datadog dataprep dingding discord drill druid duckdb_aws duckdb_azure emr exasol
  facebook_social gcp_looker gcpcloudsql gcpcloudsqldb gcpspanner gcpssh google_ads gremlin grpc hive_metastore ibmmq
  iceberg impala influxdb influxdb3 jenkins jira jupyter_kernel kylin leveldb livy maxcompute msgraph neo4j openai
  openfaas opsgenie oss package_index pagerduty pagerduty_events pig_cli pinecone pinot pinot_admin powerbi presto psrp
  pydanticai_snowflake qdrant samba segment spark_connect spark_jdbc spark_sql telegram teradata vertica vespa weaviate
  webhdfs winrm yandexcloud ydb zendesk`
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
    key: known?.key,
    password: known?.passwordIs ?? (known?.password === undefined ? 'chosen' : 'issued'),
    credentials: known?.credentials?.map((group) => group.split(' ')) ?? [],
    required: known?.required ?? [],
    isApi: known === undefined || known.isApi === true,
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
  const key = below[0] && withoutPrefix(below[0])
  return (
    key === undefined ||
    below.some(isSensitiveName) ||
    formOf(connType).extra.some(({ name, isSecret }) => isSecret && name === key)
  )
}

/** Returns the keys of `extra` that some type has as a setting, and none as a secret. */
export function plainExtraKeys(): string[] {
  const fields = CONNECTION_TYPES.flatMap((type) => formOf(type).extra)
  const secret = new Set(fields.flatMap(({ name, isSecret }) => (isSecret ? name : [])))
  return [...new Set(fields.flatMap(({ name }) => (secret.has(name) ? [] : name)))].sort()
}

/**
 * Removes `extra__<type>__` from a key of `extra`, or from its dotted name. The connection forms added this prefix before
 * Airflow 2.3, and many hooks still accept it.
 */
export function withoutPrefix(name: string): string {
  return name.replace(/^(extra\.)?extra__.+?__/, '$1')
}

function extraField(written: string): FormField {
  const name = written.replaceAll(/[!*#?{]/g, '')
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
    kind: written.includes('#')
      ? 'number'
      : written.includes('?')
        ? 'boolean'
        : written.includes('{')
          ? 'object'
          : 'text',
    isSecret: written.includes('*') || isSensitiveName(name),
    isUsual: written.includes('!'),
  }
}
