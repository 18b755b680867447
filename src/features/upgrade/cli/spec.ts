/** Defines `plenum upgrade`. */
import { defineCommand } from '../../../terminal/command.ts'
import { UPGRADE_OPTIONS } from './options.ts'

export const UPGRADE_COMMAND = defineCommand({
  name: 'upgrade',
  summary: 'Bring a hub from an earlier release up to date',
  description:
    "Updates what an earlier release of Plenum wrote: plenum.yaml, the files that connect Airflow, and the selected environment's policies and records in Vault. Shows its plan and asks first. Changes no value, and is safe to interrupt and run again. It does not install Plenum.",
  options: UPGRADE_OPTIONS,
  examples: ['plenum upgrade', 'plenum upgrade --dry-run', 'plenum upgrade -e prod'],
  run: async (options, screen) => (await import('./upgrade.ts')).upgrade(options, screen),
})
