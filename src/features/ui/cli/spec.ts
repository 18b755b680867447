/** Defines `plenum ui`. */
import { defineCommand } from '../../../terminal/command.ts'
import { UI_OPTIONS } from './options.ts'

export const UI_COMMAND = defineCommand({
  name: 'ui',
  summary: 'Open the web UI',
  description:
    'Serves the web UI on this machine until Ctrl-C, and opens it signed in to all embedded environments and the one named by -e. If it is already running for this hub, opens that one and exits. With --url it serves other people over TLS, and everyone signs in with their own account.',
  options: UI_OPTIONS,
  examples: [
    'plenum ui',
    'plenum ui -e prod --listen 0.0.0.0:8443 --tls-cert page.pem --tls-key page.key --url https://plenum.example.com:8443',
  ],
  run: async (options, screen) => (await import('./ui.ts')).ui(options, screen),
})
