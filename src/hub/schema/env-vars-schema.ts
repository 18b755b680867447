/** The part of the plenum.yaml schema that lists a project's environment variables. */
import * as z from 'zod'
import type { Json } from '../../base/sensitive/index.ts'
import { ROTATE } from '../rotation-rule.ts'

const name = (description: string): z.ZodOptional<z.ZodString> => z.string().min(1).optional().meta({ description })

/** The keys that say who gets a variable and how. An override keeps them. */
export interface WrittenDelivery {
  readonly as?: 'file' | undefined
  readonly to?: readonly string[] | undefined
  readonly name?: string | undefined
  readonly setting?: boolean | undefined
  readonly vault_name?: string | undefined
}

/** A variable also has the keys of one value source, unless it points to another entry. */
export interface WrittenEnvVar extends WrittenDelivery {
  readonly secret?: string | undefined
  readonly connection?: string | undefined
  readonly variable?: string | undefined
  readonly env_var?: string | undefined
  readonly field?: string | undefined
  readonly external?: true | undefined
  readonly rotate?: Json | undefined
}

const POINTER = {
  secret: name(
    "Name of one of the project's service secrets. If Airflow gets the variable, it may read all of that secret.",
  ),
  connection: name("ID of one of the project's connections. The project's services may then read that connection."),
  variable: name("Key of one of the project's variables. The project's services may then read that variable."),
  env_var: name("Name of another of the project's environment variables, whose value this one shares."),
  field: name(
    "The field that has the value, such as password or extra.token. Default for a connection: all of it as a URL. Default for a secret: the environment variable's name.",
  ),
}

const DELIVERY = {
  as: z.literal('file').optional().meta({
    description: 'Writes the value to a private temporary file, and sets the environment variable to its path.',
  }),
  to: z.array(z.string()).optional().meta({
    description:
      'Who gets the variable besides `plenum exec`: `airflow`, or the names of other compose services. Default: `[airflow]`.',
  }),
  name: name('The name under which the compose services in `to` get the variable. Default: its key.'),
  setting: z.boolean().optional().meta({
    description:
      'Marks a value that is not secret. Airflow does not mask it in logs, and environments may share it. Default: false.',
  }),
  vault_name: name("The variable's name in Vault, which stays when it is renamed. Default: its key."),
}

export const DELIVERY_KEYS: readonly string[] = Object.keys(DELIVERY)

const ABOUT = {
  description:
    'Environment variables that Airflow, `plenum run` and `plenum exec` get from Vault when they start. Each has a value source, or points to another entry.',
  examples: [{ API_TOKEN: { external: true }, DBT_PASSWORD: { connection: 'warehouse', field: 'password' } }],
}

type EnvVars = z.ZodOptional<z.ZodType<Readonly<Record<string, WrittenEnvVar>>>>

/** `sources` has the keys of the value sources, such as `external` and `generate`. */
export function envVarsSchema(sources: z.ZodRawShape): { readonly schema: EnvVars; readonly keys: string[] } {
  const envVar = z.strictObject({
    ...z.object(sources).partial().shape,
    rotate: ROTATE.optional(),
    ...POINTER,
    ...DELIVERY,
  })
  const schema = z.record(z.string(), envVar).optional().meta(ABOUT)
  return { schema, keys: Object.keys(envVar.shape) }
}
