/** The part of the plenum.yaml schema that lists a project's environment variables. */
import * as z from 'zod'

const name = (description: string): z.ZodOptional<z.ZodString> => z.string().min(1).optional().meta({ description })

export interface WrittenEnvVar {
  readonly secret?: string | undefined
  readonly connection?: string | undefined
  readonly variable?: string | undefined
  readonly field?: string | undefined
  readonly as?: 'file' | undefined
  readonly to?: readonly string[] | undefined
  readonly setting?: boolean | undefined
}

const envVar = z.strictObject({
  secret: name(
    "Name of one of the project's service secrets. If Airflow gets the variable, it may read all of that secret.",
  ),
  connection: name("ID of one of the project's connections. The project's services may then read that connection."),
  variable: name("Key of one of the project's variables. The project's services may then read that variable."),
  field: name(
    "The field that has the value, such as password or extra.token. Default for a connection: all of it as a URL. Default for a secret: the environment variable's name.",
  ),
  as: z.literal('file').optional().meta({
    description: 'Writes the value to a private temporary file, and sets the environment variable to its path.',
  }),
  to: z.array(z.string()).optional().meta({
    description:
      'Who gets the variable besides `plenum exec`: `airflow`, or the names of other compose services. Default: `[airflow]`.',
  }),
  setting: z.boolean().optional().meta({
    description:
      'Marks a value that is not secret. Airflow does not mask it in logs, and environments may share it. Default: false.',
  }),
})

export const ENV_VARS: z.ZodOptional<z.ZodType<Readonly<Record<string, WrittenEnvVar>>>> = z
  .record(z.string(), envVar)
  .optional()
  .meta({
    description:
      'Environment variables that Airflow, `plenum run` and `plenum exec` get from Vault when they start. Set one of secret, connection and variable for each.',
    examples: [{ API_TOKEN: { secret: 'airflow_env' }, DBT_PASSWORD: { connection: 'warehouse', field: 'password' } }],
  })

export const ENV_VAR_KEYS: readonly string[] = Object.keys(envVar.shape)
