/**
 * Decides how pods connect to Vault. A command's own connection is no guide: it may use a forwarded port, a personal
 * certificate, or a CA bundle that only this machine has.
 */
import type { AirflowEndpoint } from '../credentials/airflow-files.ts'
import type { OpenHub } from '../runtime/open-hub.ts'

/**
 * Returns the endpoint that plenum.yaml declares. Only an undeclared Vault namespace comes from `own`, this command's
 * endpoint, because the entries are there.
 */
export function podEndpoint({ target, files }: OpenHub, own: AirflowEndpoint): AirflowEndpoint {
  if (target.kind !== 'remote') return own
  const { address, airflowAddress, otherAddresses, namespace = own.namespace } = target
  const read = (path: string | undefined): string | undefined => path && files.read(path)?.toString()
  // A client certificate is not committed, so a clone may have it at another path.
  const clientCert = target.clientCert && (read(target.clientCert) ?? own.connection.clientCert)
  const clientKey = target.clientCert && (read(target.clientKey) ?? own.connection.clientKey)
  const connection = { otherAddresses, caCert: read(target.caCert), clientCert, clientKey }
  return { address, airflowAddress, namespace, caCertFile: target.caCert, connection }
}
