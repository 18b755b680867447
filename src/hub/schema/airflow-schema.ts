/** The schema of the `airflow` section of plenum.yaml. */
import * as z from 'zod'
import type { WrittenHub } from '../written.ts'

const nonEmpty = z.string().min(1)
/**
 * Lets editors accept an unquoted number. Plenum itself always sees a string, because `text-places.ts` converts the
 * number.
 */
export const TEXT_OR_NUMBER = { type: ['string', 'number'] } as const
const release = (description: string, ...examples: string[]) =>
  nonEmpty.meta({ ...TEXT_OR_NUMBER, description, examples })

const section = z
  .strictObject({
    version: release('Airflow version. Determines which settings Plenum generates for Airflow.', '3.4', '2.11'),
    provider: release(
      'Version of apache-airflow-providers-hashicorp. Determines how Airflow reads secrets.',
      '4.8',
      '4.8.4',
    ),
    snowflake_provider: release(
      'Version of the Snowflake provider. Determines how keys are encoded.',
      '6.10',
    ).optional(),
    options: z
      .record(z.string(), nonEmpty)
      .optional()
      .meta({
        description:
          'Airflow configuration options to read from Vault. Map each option to a service secret, written as <project>/<name>. Airflow reads the `value` field of that secret.',
        examples: [{ 'core.fernet_key': 'platform/fernet_key' }],
      }),
    backend: z.enum(['plenum', 'wheel', 'provider']).optional().meta({
      description:
        "The secrets backend. Plenum's fails a lookup while Vault is unavailable. With `plenum`, Plenum delivers it. With `wheel`, you install the package plenum-airflow. With `provider`, tasks get old values or defaults during an outage. Default: `plenum`, once Airflow can import it.",
    }),
    alerts: z
      .array(nonEmpty)
      .optional()
      .meta({
        description:
          "The entries that failure callbacks, notifiers, e-mail, DAG bundles and remote logging use: a connection by its ID, and a variable as `variable:ID`. Plenum's backend keeps a copy of each in memory, so that alerts are sent while Vault is unavailable. `plenum adopt` lists those that it finds.",
        examples: [['smtp_default', 'variable:telegram_token']],
      }),
    compose: z.boolean().optional().meta({
      description:
        'Whether the compose file refers to `.plenum/compose`, so that each machine chooses the environment that its containers read. `plenum adopt` sets it.',
    }),
    ui_url: nonEmpty.optional().meta({
      description: "URL of Plenum's web UI, to which Airflow's menu links. Default: http://127.0.0.1:8190.",
      examples: ['https://plenum.example.com'],
    }),
  })
  .meta({ description: 'The Airflow deployment that reads the secrets.' })

export const AIRFLOW: z.ZodType<WrittenHub['airflow']> = section
export const AIRFLOW_KEYS: readonly string[] = Object.keys(section.shape)
