/** Writes a stored connection as the URL that other programs expect. `plenum_airflow/connection_url.py` does the same. Pure. */
import { parseRecord } from '../base/json/record.ts'

const text = (value: unknown): string =>
  value === undefined || value === null ? '' : typeof value === 'string' ? value : JSON.stringify(value)

const quote = (value: unknown): string =>
  encodeURIComponent(text(value).toWellFormed()).replaceAll(
    /[!'()*]/g,
    (mark) => `%${mark.charCodeAt(0).toString(16).toUpperCase()}`,
  )

/** Returns undefined for data without a connection type. */
export function connectionUrl(data: Readonly<Record<string, unknown>>): string | undefined {
  const { login, password, port, schema, extra } = data
  const [whole, type] = [text(data['conn_uri']) || text(data['uri']), text(data['conn_type'])]
  if (whole !== '' || type === '') return whole || undefined
  // An HTTP connection has its scheme in `host` or `schema`, and its headers in `extra`.
  const isHttp = type === 'http' || type === 'https'
  const [, own, host = '', rest = ''] = /^(?:([\w+.-]+):\/\/)?(\/.*|[^/]*)(.*)$/s.exec(text(data['host'])) ?? []
  const scheme = own ?? (isHttp ? text(schema) || type : type === 'postgres' ? 'postgresql' : type.replaceAll('_', '-'))
  const user = quote(login) + (text(password) === '' ? '' : `:${quote(password)}`)
  const place = host.startsWith('/') ? quote(host) : /^[^[]*:.*:/.test(host) ? `[${host}]` : host
  const path = rest || (isHttp || text(schema) === '' ? '' : `/${quote(schema)}`)
  const options = isHttp ? {} : (parseRecord(text(extra)) ?? {})
  const query = Object.entries(options)
    .map(([key, value]) => `${quote(key)}=${quote(value)}`)
    .sort()
    .join('&')
  return `${scheme}://${user && `${user}@`}${place}${text(port) && `:${text(port)}`}${path}${query && `?${query}`}`
}
