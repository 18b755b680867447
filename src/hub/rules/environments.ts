/**
 * Rule: the settings by which Plenum reaches the Vault of each environment are usable: its addresses, its client
 * certificate and the way to log in. For the embedded server, this is the address where it listens for containers.
 */
import { isLoopbackHost } from '../../base/text/index.ts'
import { clearSecret } from '../clear-secret.ts'
import type { Reference, VaultAuth } from '../hub.ts'
import type { Complaint, DocPath, Findings } from '../messages.ts'
import { isMisspelt } from '../explain-keys.ts'
import { valueAt } from '../value.ts'
import type { RuleContext } from './rule.ts'
import { formComplaint } from './vault-paths.ts'

export function checkEnvironments({ draft, document, findings }: RuleContext): void {
  for (const [name, target] of draft.hub.environments) {
    const listen = ['environments', name, 'listen']
    if (target.kind === 'embedded') {
      if (target.listen !== undefined && !IPV4_AND_PORT.test(target.listen))
        findings.error({ path: listen, on: 'value' }, NOT_IPV4_AND_PORT)
      continue
    }
    if (document.has(listen)) findings.error({ path: listen, on: 'key' }, NOT_EMBEDDED)
    const path = ['environments', name, 'vault']
    checkAddress(target.address, [...path, 'address'], findings)
    target.otherAddresses.forEach((address, index) =>
      checkAddress(address, [...path, 'other_addresses', index], findings),
    )
    if (target.airflowAddress !== undefined) checkAddress(target.airflowAddress, [...path, 'airflow_address'], findings)
    if (target.airflowCredentialsDir !== undefined && !ABSOLUTE_PATH.test(target.airflowCredentialsDir))
      findings.error({ path: [...path, 'airflow_credentials_dir'], on: 'value' }, NOT_ABSOLUTE)
    if ((target.clientCert === undefined) !== (target.clientKey === undefined)) {
      const missing = target.clientCert === undefined ? 'client_cert' : 'client_key'
      findings.error(
        { path, on: 'key' },
        { code: 'hub-missing-key', text: `${missing} is missing: certificate and key go together` },
      )
    }
    const auth = valueAt(document.plain ?? null, [...path, 'auth'])
    const hasTypo = ['token', 'approle'].some((key) => isMisspelt(key, 'auth', auth))
    checkAuth(target.auth, path, auth !== undefined && !hasTypo, findings)
    const both = document.has([...path, 'auth', 'token']) && document.has([...path, 'auth', 'approle'])
    if (both)
      findings.error(
        { path: [...path, 'auth'], on: 'key' },
        { code: 'hub-auth', text: 'auth has both token and approle: keep one of them' },
      )
  }
}

// Airflow expands `$NAME` in its settings.
const ABSOLUTE_PATH = /^\/[^\p{Cc}$]*$/u
const NOT_ABSOLUTE: Complaint = {
  code: 'hub-address',
  text: 'expected an absolute path, without variables or control characters',
  hint: "write the path on Airflow's machines, for example  airflow_credentials_dir: /etc/plenum",
}
const IPV4_AND_PORT = /^(?:\d{1,3}\.){3}\d{1,3}:[1-9]\d{0,4}$/
const NOT_IPV4_AND_PORT: Complaint = {
  code: 'hub-address',
  text: 'this is not an IPv4 address with a port',
  hint: "for example  listen: 172.17.0.1:8200, which is Docker's bridge on most machines",
}
const NOT_EMBEDDED: Complaint = {
  code: 'hub-address',
  text: 'listen is only for the embedded server',
  hint: 'remove listen, or write vault: embedded',
}

function checkAuth(auth: VaultAuth, target: DocPath, isWritten: boolean, findings: Findings): void {
  const path = [...target, 'auth']
  switch (auth.kind) {
    case 'ambient':
      if (isWritten)
        findings.error(
          { path, on: 'key' },
          {
            code: 'hub-auth',
            text: 'auth is empty',
            hint: 'give it token or approle, or remove it to use VAULT_TOKEN',
          },
        )
      return
    case 'token':
      return refuseLiteral(auth.token, [...path, 'token'], findings)
    case 'approle': {
      const complaint = formComplaint(auth.mount)
      if (complaint !== undefined) findings.error({ path: [...path, 'approle', 'mount'], on: 'value' }, complaint)
      return refuseLiteral(auth.secretId, [...path, 'approle', 'secret_id'], findings)
    }
  }
}

function refuseLiteral(reference: Reference, path: DocPath, findings: Findings): void {
  if (reference.kind === 'literal') findings.error({ path, on: 'value' }, clearSecret(path))
}

function checkAddress(address: string, path: DocPath, findings: Findings): void {
  const spot = { path, on: 'value' } as const
  const url = URL.canParse(address) ? new URL(address) : undefined
  if (url === undefined || (url.protocol !== 'http:' && url.protocol !== 'https:') || url.hostname === '') {
    return findings.error(spot, {
      code: 'hub-address',
      text: 'this is not an http or https URL',
      hint: 'for example  https://vault.example.com:8200',
    })
  }
  if (url.username !== '' || url.password !== '') {
    return findings.error(spot, {
      code: 'hub-clear-secret',
      text: 'this URL has a user name or password in it',
      hint: 'use auth to say how to log in',
    })
  }
  if (url.search !== '' || url.hash !== '' || /\/v1\/?$/.test(url.pathname)) {
    return findings.error(spot, {
      code: 'hub-address',
      text: 'an address ends with the host and port, or the path of a proxy',
      hint: `write ${url.origin}`,
    })
  }
  if (url.protocol === 'http:' && !isLoopbackHost(url.hostname) && !url.hostname.endsWith('.localhost')) {
    findings.warning(spot, {
      code: 'hub-plain-http',
      text: 'tokens and secrets go over the network unencrypted',
      hint: 'use https',
    })
  }
}
