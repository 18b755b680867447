/** Defines `plenum ui`. */
import { defineCommand } from '../../../terminal/command.ts'
import { UI_OPTIONS } from './options.ts'

export const UI_COMMAND = defineCommand({
  name: 'ui',
  summary: 'Open the web UI',
  description:
    'Serves the web UI on this machine until you press Ctrl-C, and opens it in your browser, signed in to all embedded environments and the environment selected with -e. If the web UI is already running for this hub, opens that instance and exits. With --url, serves other users over TLS, and each user signs in with their own account.',
  options: UI_OPTIONS,
  examples: [
    'plenum ui',
    'plenum ui -e prod --listen 0.0.0.0:8443 --tls-cert page.pem --tls-key page.key --url https://plenum.example.com:8443',
  ],
  run: async (options, screen) => (await import('./ui.ts')).ui(options, screen),
})
