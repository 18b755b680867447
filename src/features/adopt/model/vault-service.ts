/** Adds the Vault service to compose files, and makes Airflow's services wait for it. Pure. */
import type { Json } from '../../../base/sensitive/index.ts'
import { VAULT_SERVICE } from '../../../core/runtime/service/names.ts'
import { isMapping } from '../../../hub/value.ts'
import { type Container, isGeneratedComposeFile } from '../../../sources/read/index.ts'
import type { SharedYaml } from './shared-yaml.ts'
import { NotWirable, rerunAdopt } from './step.ts'

export interface VaultService {
  /** The generated file that the service extends, relative to the first compose file. */
  readonly file: string
  /** Airflow's services. */
  readonly clients: readonly Pick<Container, 'name' | 'networks' | 'networkMode'>[]
}

const SERVICE = ['services', VAULT_SERVICE]
const EXPLANATION = [
  'The Vault that holds the secrets during development. Plenum (see plenum.yaml) writes its file on each machine.',
  'Install Plenum and run `plenum up` before `docker compose`.',
  'On a server, run `plenum credentials join --compose .` or `plenum up -e ENV`: this service then stays off.',
]

/**
 * Adds the service to `main`. `overrides` are merged over that file, and `all` also has the included files.
 * @throws {NotEditable}
 */
export function addVaultService(
  [main, ...overrides]: readonly [SharedYaml, ...SharedYaml[]],
  all: readonly SharedYaml[],
  { file, clients }: VaultService,
): void {
  const isolated = clients.find(({ networkMode }) => networkMode !== undefined)
  if (isolated !== undefined)
    throw unfit(
      `the service ${isolated.name} sets network_mode, so it cannot reach the Vault service by name`,
      'Remove',
    )
  const present = all.find((yaml) => isGeneratedComposeFile(yaml.at([...SERVICE, 'extends', 'file'])))
  if (present === undefined && all.some((yaml) => yaml.at(SERVICE) !== undefined))
    throw unfit(`the project still needs its own service named ${VAULT_SERVICE}`, 'Rename')
  const isNew = present === undefined || (present === main && main.at([...SERVICE, 'extends', 'file']) !== file)
  if (present === undefined) main.set(SERVICE, { extends: { file, service: VAULT_SERVICE } })
  else if (present === main) main.set([...SERVICE, 'extends', 'file'], file)
  if (isNew) main.comment(SERVICE, EXPLANATION)

  const networks = networksFor(clients, (name, key) => all.flatMap((one) => one.listAt(['networks', name, key])).at(-1))
  const joined = all.flatMap((yaml) => yaml.namesAt([...SERVICE, 'networks']))
  if (joined.length === 0 && networks.join() === 'default') return
  for (const name of networks.filter((one) => !joined.includes(one))) {
    // Not every clone has the override file, so only that file may refer to a network that it declares.
    const declaring = [main, ...overrides].find((one) => one.keysAt(['networks']).includes(name))
    const yaml = declaring ?? main
    if (name === VAULT_SERVICE && declaring === undefined) main.set(['networks', name], {})
    if (isMapping(yaml.at([...SERVICE, 'networks']))) yaml.set([...SERVICE, 'networks', name], {})
    else yaml.add([...SERVICE, 'networks'], name)
  }
}

function unfit(why: string, remedy: 'Remove' | 'Rename'): NotWirable {
  return new NotWirable(`${why}. ${remedy} it, or give plenum.yaml the address of another Vault`, [rerunAdopt()])
}

function networksFor(
  clients: VaultService['clients'],
  option: (network: string, key: string) => Json | undefined,
): string[] {
  const names = clients.flatMap(({ networks }) => {
    // On an external network, another project's Vault may have the same host name.
    const own = networks.filter((name) => (option(name, 'external') ?? false) === false)
    return own.length > 0 ? own : networks
  })
  // Docker publishes the service's port only on a bridge that is not internal.
  const publishes = (name: string): boolean =>
    (option(name, 'internal') ?? false) === false && (option(name, 'driver') ?? 'bridge') === 'bridge'
  return [...new Set(names.some(publishes) ? names : [...names, VAULT_SERVICE])]
}

/** Makes `service` wait until Vault is healthy. A list becomes a mapping, because a list cannot have conditions. */
export function waitForVault(yaml: SharedYaml, service: string): void {
  const keys = ['services', service, 'depends_on']
  if (Array.isArray(yaml.at(keys))) yaml.listToMapping(keys, (name) => [name, { condition: 'service_started' }])
  yaml.set([...keys, VAULT_SERVICE, 'condition'], 'service_healthy')
}
