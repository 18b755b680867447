/** `plenum ui` in the command tree. */
import { InvalidArgumentError, Option } from 'commander'
import { type ListenPlace, parsePlace, parsePort } from '../../../terminal/arguments.ts'
import type { CommandSpec } from '../../../terminal/command.ts'

export const UI_COMMAND: CommandSpec = {
  name: 'ui',
  summary: 'see and change the hub in a browser',
  description:
    "Serves the web page on this machine, opens it and signs you in. The page asks the hub's Vaults with each person's own token. With --url it serves others, behind TLS, and signs nobody in. Runs until Ctrl-C.",
  options: [
    new Option('--port <port>', 'port on 127.0.0.1 (default: 8190)').argParser(parsePort).conflicts('listen'),
    new Option('--no-open', 'start no browser; say what to open'),
    new Option(
      '--print-link',
      'print the link that signs you in, once and within a minute; start no browser',
    ).conflicts('url'),
    new Option('--listen <place>', 'HOST:PORT; beyond this machine only with TLS').argParser(parseListen),
    new Option('--tls-cert <file>', 'PEM certificate, with its chain'),
    new Option('--tls-key <file>', 'PEM key of the certificate'),
    new Option('--url <address>', 'the https address under which others open the page'),
  ],
  examples: [
    'plenum ui',
    'plenum ui -e prod --listen 0.0.0.0:8443 --tls-cert page.pem --tls-key page.key --url https://plenum.example.com:8443',
  ],
  run: async (options, screen) => (await import('./ui.ts')).ui(options, screen),
}

function parseListen(text: string): ListenPlace {
  const place = /\d$/.test(text) ? parsePlace(text) : 'none'
  if (place === 'none') throw new InvalidArgumentError('A place is HOST:PORT or PORT.')
  return place
}
