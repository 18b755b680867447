/** A hub whose environments share one Vault: `prod` has no prefix, and `staging` has one. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { stringify } from 'yaml'
import { ConfinedHub } from '../vault/confined.helper.ts'
import { field } from './target.helper.ts'
import { withEveryLogin } from './every-login.helper.ts'

export const BOTH = ['prod', 'staging'] as const

const SHOP = {
  connections: { ledger: { conn_type: 'http', host: 'ledger.invalid', password: { generate: {} } } },
  variables: {
    copied: { vault: { path: 'airflow/connections/ledger', field: 'password' } },
    signing: { generate: {}, rotate: { every: '30d', by: 'generate' } },
  },
  secrets: { api: { key: { generate: {} } } },
}

export class SharedVaultHub extends ConfinedHub {
  override token: string | undefined = this.vault.token

  /** `more` contains extra keys for each environment's `vault`. The mount is named after the hub. */
  declareBoth(more: object = {}, teams = 'together'): this {
    const vault = { address: this.vault.address, ...more }
    const overrides = { shop: { variables: { copied_in_prod: SHOP.variables.copied } } }
    const hub = {
      version: 1,
      hub: this.name,
      teams,
      airflow: { version: '3.3', provider: '4.8' },
      vault: { mount: this.name },
      environments: { prod: { vault, overrides }, staging: { vault: { ...vault, prefix: 'staging' } } },
      projects: { shop: SHOP },
    }
    writeFileSync(join(this.place.hub, 'plenum.yaml'), stringify(hub, { aliasDuplicateObjects: false }))
    return this
  }

  async up(): Promise<this> {
    for (const environment of BOTH)
      await withEveryLogin(this.place.hub, environment, () => this.ok(`up -e ${environment} --trust --yes`))
    return this
  }

  async stored(path: string, name: string): Promise<unknown> {
    return field(await this.vault.request('GET', `${this.name}/data/${path}`), 'data', 'data', name)
  }

  async tokenWith(...policies: string[]): Promise<string> {
    return String(
      field(await this.vault.request('POST', 'auth/token/create', { body: { policies } }), 'auth', 'client_token'),
    )
  }
}
