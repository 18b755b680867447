/** Extracts only the certificates from a CA file, for distribution to Airflow's pods and to services. Pure. */

/**
 * Matches one PEM certificate. Everything else in a CA file is dropped. The rest could contain the CA's private key, or
 * a comment that Helm would treat as a template.
 */
const CERTIFICATE: RegExp = /-----BEGIN CERTIFICATE-----[\w\s+/=]+-----END CERTIFICATE-----/g

export function certificatesIn(pem: string | undefined): string | undefined {
  return pem?.match(CERTIFICATE)?.join('\n').replaceAll('\r', '')
}
