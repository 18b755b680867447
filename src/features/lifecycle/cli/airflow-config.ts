/**
 * `plenum airflow config`: prints the [secrets] settings for this Airflow, provider and environment. They hold no
 * secret.
 */
import { type AirflowConfigOptions, configureAirflow } from '../airflow-config.ts'
import { openHub } from '../../../core/runtime/open-hub.ts'
import type { GlobalOptions } from '../../../terminal/globals.ts'
import type { Screen } from '../../../terminal/screen.ts'

export interface ConfigCommandOptions extends GlobalOptions {
  readonly project?: string
  readonly for?: AirflowConfigOptions['process']
}

export async function airflowConfig(options: ConfigCommandOptions, screen: Screen, format: string): Promise<number> {
  const { text, settings, note } = await configureAirflow(openHub(options, screen, 'unchecked'), {
    format: format as AirflowConfigOptions['format'],
    project: options.project,
    process: options.for,
    observer: screen,
  })
  if (note !== undefined) screen.say(note)
  screen.print(text.trimEnd())
  screen.document(settings)
  return 0
}
