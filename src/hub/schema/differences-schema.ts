/** Schema of the per-environment keys `env_files` and `overrides`. `overrides.ts` validates and applies them. */
import * as z from 'zod'

const entries = {
  type: 'object',
  description: 'Overrides by entry id: the fields that differ, a complete entry, or null to exclude the entry.',
} as const

export const DIFFERENCES: {
  readonly env_files: z.ZodOptional<z.ZodType<string[]>>
  readonly overrides: z.ZodOptional<z.ZodUnknown>
} = {
  env_files: z
    .array(z.string().min(1))
    .optional()
    .meta({
      description: "The env files for this environment's env references. Replaces the hub's env_files.",
      examples: [['.env.prod']],
    }),
  overrides: z
    .unknown()
    .optional()
    .meta({
      description:
        'Maps each project to its overrides for this environment. Can also be the path of a file with that mapping.',
      type: ['object', 'string'],
      additionalProperties: {
        type: 'object',
        properties: { connections: entries, variables: entries, secrets: entries, env_vars: entries },
        additionalProperties: false,
      },
      examples: [{ trading: { connections: { orders: { host: 'db.example.com' } } } }, 'prod.yaml'],
    }),
}
