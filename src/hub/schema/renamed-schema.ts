/** The schema of a project's `renamed`. */
import * as z from 'zod'

export type WrittenRenames = Readonly<Record<string, Readonly<Record<string, string>> | undefined>>

const newIds = (description: string) => z.record(z.string(), z.string().min(1)).optional().meta({ description })

export const RENAMED: z.ZodType<WrittenRenames | undefined> = z
  .strictObject({
    connections: newIds('The new conn_id, by former conn_id.'),
    variables: newIds('The new key, by former key.'),
    secrets: newIds('The new name, by former name. Use PROJECT/NAME for a secret that moved to another project.'),
  })
  .optional()
  .meta({
    description:
      "The former IDs of this project's entries. `plenum rename` adds them, and `plenum apply` moves each entry to its new ID with its value and history.",
  })
