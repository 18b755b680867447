/** The key `agent` of an environment. `rules/agent.ts` checks its times and roles. */
import { z } from 'zod'

export interface AgentRule {
  readonly outage: string
  readonly refresh: string
  /** By the short name of a role. */
  readonly ports: Readonly<Record<string, number>>
  /** Default: pods get no sidecar. */
  readonly image?: string | undefined
}

const agent = z.strictObject({
  outage: z.string().default('24h').meta({
    description: 'The greatest age of an answer that is served while Vault is away; 24h when left out.',
  }),
  refresh: z.string().default('1m').meta({
    description: 'How soon a change, deletion or revocation reaches the agent; 1m when left out.',
  }),
  ports: z.record(z.string(), z.int().min(1).max(65_535)).default({ airflow: 8100 }).meta({
    description: 'The roles that read through an agent, each with its port on 127.0.0.1; airflow: 8100 when left out.',
  }),
  image: z
    .string()
    .min(1)
    .optional()
    .meta({
      description: "An image built from Plenum's Dockerfile. With it, Airflow's pods get the agent as a sidecar.",
      examples: ['registry.example.com/plenum:0.1.0'],
    }),
})

export const AGENT: z.ZodType<AgentRule> = agent
export const AGENT_KEYS: readonly string[] = Object.keys(agent.shape)
