/** The options of `plenum ui`. */
import { InvalidArgumentError } from 'commander'
import { type ListenPlace, parsePlace, parsePort } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'

function parseListen(text: string): ListenPlace {
  const place = /\d$/.test(text) ? parsePlace(text) : 'none'
  if (place === 'none') throw new InvalidArgumentError('A place is HOST:PORT or PORT.')
  return place
}

export const UI_OPTIONS = {
  '--port <port>': { help: 'port on 127.0.0.1 (default: 8190)', parse: parsePort, conflicts: ['listen'] },
  '--no-open': 'start no browser; say what to open',
  '--print-link': {
    help: 'print the link that signs you in, once and within a minute; start no browser',
    conflicts: ['url'],
  },
  '--listen <place>': { help: 'HOST:PORT; beyond this machine only with TLS', parse: parseListen },
  '--tls-cert <file>': 'PEM certificate, with its chain',
  '--tls-key <file>': 'PEM key of the certificate',
  '--url <address>': 'the https address under which others open the page',
} as const
export type UiFlags = Flags<typeof UI_OPTIONS>
