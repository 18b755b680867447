/** The part of the schema that says which repository and branch may change a Vault through CI. */
import { z } from 'zod'
import type { Pipeline } from './hub.ts'

const nonEmpty = z.string().min(1)

const pipeline = z.strictObject({
  system: z.enum(['github', 'gitlab']).meta({ description: 'Where the pipeline runs: github or gitlab.' }),
  repository: nonEmpty.meta({ description: 'The repository, spelt as that system does.', examples: ['acme/hub'] }),
  branch: nonEmpty.meta({ description: 'The protected branch whose pipeline applies.', examples: ['main'] }),
  mount: nonEmpty
    .optional()
    .meta({ description: 'Where the JWT method is mounted, below auth/. Left out: the name of the system.' }),
  claims: z
    .record(nonEmpty, nonEmpty)
    .optional()
    .meta({ description: 'Further claims that each token has to have.', examples: [{ repository_id: '4711' }] }),
})

export const PIPELINE: z.ZodType<Pipeline> = pipeline
export const PIPELINE_KEYS: readonly string[] = Object.keys(pipeline.shape)
