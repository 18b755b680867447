/** Generates self-signed certificates for tests with `openssl`. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

export interface TestCertificate {
  readonly certificate: Buffer
  readonly key: Buffer
  /** The path of `NAME.pem`. The key is next to it in `NAME.key`. */
  readonly certificateFile: string
  readonly keyFile: string
}

export interface CertificateOptions {
  /** Default `localhost`. */
  readonly commonName?: string
  /** Subject alternative names, in openssl's syntax. Default: `localhost` and 127.0.0.1. */
  readonly altNames?: string
  /** Default 2. */
  readonly days?: number
  /** Marks the certificate as not a CA. Clients built on rustls reject a CA's certificate from a server. */
  readonly isLeaf?: boolean
}

export function certify(
  folder: string,
  name: string,
  { commonName = 'localhost', altNames = 'DNS:localhost,IP:127.0.0.1', days = 2, isLeaf }: CertificateOptions = {},
): TestCertificate {
  const [certificateFile, keyFile] = [join(folder, `${name}.pem`), join(folder, `${name}.key`)] as const
  const kind = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-days', String(days)]
  const subject = ['-subj', `/CN=${commonName}`, '-addext', `subjectAltName=${altNames}`]
  if (isLeaf) subject.push('-addext', 'basicConstraints=critical,CA:FALSE')
  execFileSync('openssl', ['req', '-x509', ...kind, ...subject, '-keyout', keyFile, '-out', certificateFile], {
    stdio: 'ignore',
  })
  return { certificate: readFileSync(certificateFile), key: readFileSync(keyFile), certificateFile, keyFile }
}
