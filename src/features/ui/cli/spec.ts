/** Defines `plenum ui`. */
import { defineCommand } from '../../../terminal/command.ts'
import { UI_OPTIONS } from './options.ts'

export const UI_COMMAND = defineCommand({
  name: 'ui',
  summary: 'Open the web UI',
  description:
    "Serves the web page on this machine, opens it and signs you in. The page asks the hub's Vaults with each person's own token. With --url it serves others, behind TLS, and signs nobody in. Runs until Ctrl-C.",
  options: UI_OPTIONS,
  examples: [
    'plenum ui',
    'plenum ui -e prod --listen 0.0.0.0:8443 --tls-cert page.pem --tls-key page.key --url https://plenum.example.com:8443',
  ],
  run: async (options, screen) => (await import('./ui.ts')).ui(options, screen),
})
