/**
 * The operator arguments that Airflow renders as templates. Airflow stores such arguments with the DAG, so `plenum
 * doctor` checks them for secrets.
 *
 * When Plenum edits a DAG, it puts templates only in the arguments listed in `Operator.fields`. Those lists are checked
 * against Airflow 2 and 3 in test/airflow/code-edits.test.ts.
 */

/**
 * The type that an argument accepts. `text`: only a string. `texts`: a list or dict of strings. `script`: a string that
 * is often a template or a file name. `any`: any value.
 */
type ArgumentType = 'text' | 'texts' | 'script' | 'any'

export interface Operator {
  /**
   * The arguments in which a template is always safe. Every provider version renders them, and the operator uses their
   * values only after rendering.
   */
  readonly fields?: Readonly<Record<string, ArgumentType>>
  /** Arguments that current providers render as templates but older ones may not. */
  readonly others?: readonly string[]
  /** The operator's `template_ext`: a string with one of these endings is treated as the name of a template file. */
  readonly endings?: readonly string[]
}

const PYTHON: Operator = { fields: { op_args: 'any', op_kwargs: 'any', templates_dict: 'any' } }
const OTHER_PYTHON: Operator = { others: ['op_args', 'op_kwargs', 'templates_dict'] }
const POD: Operator = { others: ['image', 'cmds', 'arguments', 'env_vars', 'labels', 'annotations'] }
const SQL: Operator = { others: ['sql', 'parameters'] }

export const OPERATORS: ReadonlyMap<string, Operator> = new Map(
  Object.entries<Operator>({
    BashOperator: { fields: { bash_command: 'script', env: 'texts' }, endings: ['.sh', '.bash'] },
    BashSensor: { fields: { bash_command: 'script', env: 'texts' } },
    PythonOperator: PYTHON,
    BranchPythonOperator: PYTHON,
    ShortCircuitOperator: PYTHON,
    PythonSensor: PYTHON,
    FileSensor: { fields: { filepath: 'text' } },
    TriggerDagRunOperator: { fields: { conf: 'any' } },
    EmailOperator: { fields: { to: 'any', subject: 'script', html_content: 'script' }, endings: ['.html'] },
    SQLExecuteQueryOperator: { fields: { sql: 'script', parameters: 'any' }, endings: ['.sql', '.json'] },
    HttpOperator: { fields: { endpoint: 'any', data: 'any', headers: 'any' } },
    HttpSensor: { fields: { endpoint: 'text', request_params: 'any', headers: 'any' } },
    SSHOperator: {
      fields: { command: 'script', environment: 'texts' },
      endings: ['.sh', '.bash', '.csh', '.zsh', '.dash', '.ksh'],
    },
    DockerOperator: {
      fields: { image: 'text', command: 'script', environment: 'any' },
      endings: ['.sh', '.bash', '.env'],
    },
    KubernetesPodOperator: {
      fields: { image: 'text', cmds: 'script', arguments: 'script', env_vars: 'any' },
      others: ['labels', 'annotations'],
    },
    SparkSubmitOperator: { fields: { conf: 'any', application_args: 'texts', env_vars: 'any' } },
    S3KeySensor: { fields: { bucket_name: 'text', bucket_key: 'any' } },
    S3CreateBucketOperator: { fields: { bucket_name: 'text' } },
    S3ListOperator: { fields: { bucket: 'text', prefix: 'any' } },
    PythonVirtualenvOperator: OTHER_PYTHON,
    ExternalPythonOperator: OTHER_PYTHON,
    BranchPythonVirtualenvOperator: OTHER_PYTHON,
    BranchExternalPythonOperator: OTHER_PYTHON,
    EksPodOperator: POD,
    GKEStartPodOperator: POD,
    PostgresOperator: SQL,
    MySqlOperator: SQL,
    MsSqlOperator: SQL,
    SnowflakeOperator: SQL,
    SimpleHttpOperator: { others: ['endpoint', 'data', 'headers'] },
    EcsRunTaskOperator: { others: ['overrides'] },
    CloudRunExecuteJobOperator: { others: ['overrides'] },
    BatchOperator: { others: ['container_overrides', 'parameters'] },
    GlueJobOperator: { others: ['script_args', 'run_job_kwargs'] },
    EmrAddStepsOperator: { others: ['steps'] },
    LambdaInvokeFunctionOperator: { others: ['payload'] },
    BigQueryInsertJobOperator: { others: ['configuration'] },
    DataprocSubmitJobOperator: { others: ['job'] },
  }),
)

export function isTemplated(operator: string, argument: string): boolean {
  const { fields = {}, others = [] } = OPERATORS.get(operator) ?? {}
  return Object.hasOwn(fields, argument) || others.includes(argument)
}
