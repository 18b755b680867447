/** The keys by which an environment differs from the others. `overrides.ts` checks and applies them. */
import { z } from 'zod'

const entries = {
  type: 'object',
  description: 'By id: the fields that differ, a whole entry, or null for none.',
} as const

export const DIFFERENCES: {
  readonly env_files: z.ZodOptional<z.ZodType<string[]>>
  readonly overrides: z.ZodOptional<z.ZodUnknown>
} = {
  env_files: z
    .array(z.string().min(1))
    .optional()
    .meta({
      description: "The files for env references in this environment, in place of the hub's env_files.",
      examples: [['.env.prod']],
    }),
  overrides: z
    .unknown()
    .optional()
    .meta({
      description: 'What differs in this environment, by project, or the path of a file that has it.',
      type: ['object', 'string'],
      additionalProperties: {
        type: 'object',
        properties: { connections: entries, variables: entries, secrets: entries },
        additionalProperties: false,
      },
      examples: [{ trading: { connections: { orders: { host: 'db.example.com' } } } }, 'prod.yaml'],
    }),
}
