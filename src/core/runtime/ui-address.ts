/**
 * Decides where the page listens and under which address it is opened. Pure.
 *
 * Invariant: passwords and tokens never cross a network in plain HTTP.
 */
import { isLoopback } from './endpoint.ts'
import { CommandError, wrongCall } from '../../base/findings/failure.ts'

const UI_PORT = 8190
/** Where `plenum ui` is when it gets no options. */
export const DEFAULT_ORIGIN: string = `http://127.0.0.1:${UI_PORT}`

export interface PlaceOptions {
  /** Default 127.0.0.1. */
  readonly host?: string | undefined
  /** Default 8190; 0 picks a free one. */
  readonly port?: number | undefined
  /** Paths of PEM files. */
  readonly tlsCert?: string | undefined
  readonly tlsKey?: string | undefined
  /** The https address under which others open the page. With it nobody is signed in by hand-over. */
  readonly url?: string | undefined
}

export interface UiAddress {
  readonly host: string
  readonly port: number
  readonly tls: { readonly cert: string; readonly key: string } | undefined
  /** Undefined for a page that serves this machine alone. */
  readonly publicOrigin: string | undefined
}

/** @throws {CommandError} */
export function placeOf({ host = '127.0.0.1', port = UI_PORT, tlsCert, tlsKey, url }: PlaceOptions): UiAddress {
  if ((tlsCert === undefined) !== (tlsKey === undefined))
    throw wrongCall('--tls-cert and --tls-key go together', 'give both')
  const tls = tlsCert === undefined || tlsKey === undefined ? undefined : { cert: tlsCert, key: tlsKey }
  const plain = `http://${inUrl(host)}`
  if (tls === undefined && !(URL.canParse(plain) && isLoopback(plain)))
    throw needsTls(
      `on ${host}`,
      'give --tls-cert, --tls-key and --url; or listen on 127.0.0.1 behind a proxy that has TLS',
    )
  if (tls !== undefined && url === undefined)
    throw wrongCall(
      'the page needs to know the address under which people open it',
      'add --url https://plenum.example.com',
    )
  const publicOrigin = url === undefined ? undefined : originOf(url)
  if (publicOrigin?.startsWith('http:') === true)
    throw wrongCall('--url is the https address of a page for others', 'leave it out for a page on this machine')
  return { host, port, tls, publicOrigin }
}

/** The origins that the page answers to, once its port is known. People are told the first. */
export function originsOf({ host, publicOrigin }: UiAddress, port: number): [string, ...string[]] {
  const at = (name: string): string => new URL(`http://${name}:${port}`).origin
  return publicOrigin === undefined ? [at(inUrl(host)), at('localhost')] : [publicOrigin]
}

/** Checks the address of a page as somebody typed it, with or without `/ui/`. @throws {CommandError} */
export function originOf(text: string): string {
  const url = /^https?:\/\//.test(text) && URL.canParse(text) ? new URL(text) : undefined
  if (url === undefined || !['/', '/ui', '/ui/'].some((path) => url.href === `${url.origin}${path}`))
    throw wrongCall('--url is not the address of a page', 'write it without a path, as in https://plenum.example.com')
  if (url.protocol === 'http:' && !isLoopback(text)) throw needsTls(`at ${url.origin}`, 'give an https address')
  return url.origin
}

function inUrl(host: string): string {
  return host.includes(':') ? `[${host}]` : host
}

function needsTls(where: string, hint: string): CommandError {
  const message = `${where} passwords and tokens would cross the network in plain HTTP`
  return new CommandError('ui-needs-tls', message, { hint, status: 2 })
}
