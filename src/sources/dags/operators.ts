/**
 * The arguments that Airflow's operators render as templates, and therefore store with the DAG. Doctor looks for secrets
 * in all of them. Edits write only into `fields`, which test/airflow/code-edits.test.ts compares with both lines of Airflow.
 */

/**
 * `text`: only text makes sense here. `texts`: a list or dict of such. `script`: text, which is often a template or a
 * file's name. `any`: any value.
 */
type Takes = 'text' | 'texts' | 'script' | 'any'

export interface Operator {
  /** Old providers render these too, and the operator does not look at them before. */
  readonly fields?: Readonly<Record<string, Takes>>
  /** A current provider renders these too, and an older one may not. */
  readonly others?: readonly string[]
  /** `template_ext`: a text that ends so is taken for the name of a template file. */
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
