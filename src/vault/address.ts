/** Validates a Vault server address, and throws a VaultUsageError if it is invalid. Pure. */
import { VaultUsageError } from './errors.ts'

export function parseAddress(address: string | undefined): string {
  const url = parseUrl(address ?? '')
  if (url === undefined || (url.protocol !== 'http:' && url.protocol !== 'https:')) {
    throw badSetting('address', 'the Vault address must be a URL such as https://vault.example.com:8200')
  }
  if (url.username !== '' || url.password !== '' || url.search !== '' || url.hash !== '') {
    throw badSetting('address', 'the Vault address must not contain a user name, password, query or fragment')
  }
  return `${url.origin}${url.pathname}`.replace(/\/+$/, '')
}

export function parseUrl(text: string, base?: URL): URL | undefined {
  return URL.parse(text, base?.href) ?? undefined
}

export function badSetting(setting: string, message: string): VaultUsageError {
  return new VaultUsageError('vault-setting', setting, message)
}
