/** The parts of the schema that keep teams apart. */
import { z } from 'zod'
import type { AllowList } from './hub.ts'
import type { WrittenHub } from './written.ts'

export const TEAMS: z.ZodOptional<z.ZodType<WrittenHub['teams']>> = z
  .enum(['together', 'moving', 'apart'])
  .optional()
  .meta({
    description:
      'together (when left out): every task reads every connection and variable. apart: the tasks of a project read its own and the shared ones. moving: both work, for the time in which Airflow gets its new settings.',
  })

export const VAULT_NAME: z.ZodOptional<z.ZodString> = z.string().min(1).optional().meta({
  description:
    "The name of the project's folders, roles and credentials. Give a renamed project its old name here, and it keeps all of them.",
})

const patterns = (description: string, example: string): z.ZodDefault<z.ZodArray<z.ZodString>> =>
  z
    .array(z.string().min(1))
    .default([])
    .meta({ description, examples: [[example]] })

const allow = z.strictObject({
  env: patterns('Names of environment variables. * matches any characters.', 'TRADING_*'),
  files: patterns('Files and folders. A relative path begins at the folder of plenum.yaml.', 'keys/trading'),
  vault: patterns("Paths and folders below the mount, outside of the hub's folders.", 'company/trading'),
})

export const ALLOW_KEYS: readonly string[] = Object.keys(allow.shape)

export const ALLOW: z.ZodOptional<z.ZodType<AllowList>> = allow.optional().meta({
  description: "The variables, files and Vault paths that the project's references may name. Nothing else is read.",
})

export const SHARING: {
  readonly shared: z.ZodOptional<z.ZodBoolean>
  readonly share_with: z.ZodOptional<z.ZodArray<z.ZodString>>
} = {
  shared: z
    .boolean()
    .optional()
    .meta({ description: 'With teams apart: the tasks of every project and the API server may read it.' }),
  share_with: z
    .array(z.string().min(1))
    .optional()
    .meta({ description: 'With teams apart: the other projects whose tasks may read it.' }),
}
