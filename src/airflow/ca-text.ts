/** Reduces a CA file to the certificates that Airflow's pods and services get. Pure. */

/** A CA file may also hold the CA's key, or comments that Helm would take for a template. */
export const CERTIFICATE: RegExp = /-----BEGIN CERTIFICATE-----[\w\s+/=]+-----END CERTIFICATE-----/g

export function certificatesIn(pem: string | undefined): string | undefined {
  return pem?.match(CERTIFICATE)?.join('\n').replaceAll('\r', '')
}
