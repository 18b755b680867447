/** Checks each environment's Vault settings: addresses, client certificate and login method. */
import { isLoopbackHost } from '../../base/text/index.ts'
import { plaintextSecretError } from '../plaintext-secret.ts'
import type { Reference, VaultAuth } from '../hub.ts'
import type { AirflowLocation } from '../schema/location-schema.ts'
import type { Complaint, DocPath, Findings } from '../messages.ts'
import { isMisspelt } from '../explain-keys.ts'
import { valueAt } from '../value.ts'
import type { RuleContext } from './rule.ts'
import { formComplaint } from './vault-paths.ts'

export function checkEnvironments({ draft, document, findings }: RuleContext): void {
  for (const [name, target] of draft.hub.environments) {
    if (target.airflowLocation !== undefined)
      checkLocation(target.airflowLocation, ['environments', name, 'airflow_location'], findings)
    if (target.kind !== 'remote') continue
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
        { code: 'hub-missing-key', text: `missing ${missing}: client_cert and client_key must be set together` },
      )
    }
    const auth = valueAt(document.plain ?? null, [...path, 'auth'])
    const hasTypo = ['token', 'approle'].some((key) => isMisspelt(key, 'auth', auth))
    checkAuth(target.auth, path, auth !== undefined && !hasTypo, findings)
    const both = document.has([...path, 'auth', 'token']) && document.has([...path, 'auth', 'approle'])
    if (both)
      findings.error(
        { path: [...path, 'auth'], on: 'key' },
        { code: 'hub-auth', text: 'auth must specify either token or approle, not both' },
      )
  }
}

function checkLocation(location: AirflowLocation, path: DocPath, findings: Findings): void {
  const { python, home, compose, kubernetes, command } = location
  const reject = (text: string): void => findings.error({ path, on: 'key' }, { code: 'hub-airflow-location', text })
  if ([python, compose, kubernetes, command].filter((kind) => kind !== undefined).length !== 1)
    reject('set exactly one of python, compose, kubernetes and command')
  if (home !== undefined && python === undefined) reject('home can only be used with python')
  for (const [key, list] of Object.entries({ command, files: compose?.files, services: compose?.services }))
    if (list?.length === 0) reject(`${key} must not be empty`)
  const texts = [python, home, command, ...Object.values({ ...compose, ...kubernetes })].flat()
  if (texts.some((text) => text?.includes('\0'))) reject('a value contains a NUL character')
}

// `$` is not allowed, because Airflow expands `$NAME` in its settings.
const ABSOLUTE_PATH = /^\/[^\p{Cc}$]*$/u
const NOT_ABSOLUTE: Complaint = {
  code: 'hub-address',
  text: 'expected an absolute path, without $ or control characters',
  hint: "use the path on Airflow's machines, for example  airflow_credentials_dir: /etc/plenum",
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
            hint: 'add token or approle, or remove auth to use VAULT_TOKEN',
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
  if (reference.kind === 'literal') findings.error({ path, on: 'value' }, plaintextSecretError(path))
}

function checkAddress(address: string, path: DocPath, findings: Findings): void {
  const spot = { path, on: 'value' } as const
  const url = URL.canParse(address) ? new URL(address) : undefined
  if (url === undefined || (url.protocol !== 'http:' && url.protocol !== 'https:') || url.hostname === '') {
    return findings.error(spot, {
      code: 'hub-address',
      text: 'expected an http or https URL',
      hint: 'for example  https://vault.example.com:8200',
    })
  }
  if (url.username !== '' || url.password !== '') {
    return findings.error(spot, {
      code: 'hub-clear-secret',
      text: 'the Vault address must not contain a username or password',
      hint: 'configure credentials under auth instead',
    })
  }
  if (url.search !== '' || url.hash !== '' || /\/v1\/?$/.test(url.pathname)) {
    return findings.error(spot, {
      code: 'hub-address',
      text: 'the Vault address must not include /v1, a query string or a fragment',
      hint: `use ${url.origin} instead`,
    })
  }
  if (url.protocol === 'http:' && !isLoopbackHost(url.hostname) && !url.hostname.endsWith('.localhost')) {
    findings.warning(spot, {
      code: 'hub-plain-http',
      text: 'this address uses http, so tokens and secrets are sent unencrypted',
      hint: 'use https',
    })
  }
}
