/** The parts of the schema that keep teams apart. */
import { z } from 'zod'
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
