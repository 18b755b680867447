/**
 * Models how `astro dev start` runs a project. The Astro CLI merges docker-compose.override.yml into a built-in compose
 * file, whose services use `.env` as their env file. The CLI expands `${NAME}` only from the shell environment.
 */
import { NotEditable } from '../../../hub/index.ts'
import type { Draft } from './draft.ts'
import { SharedYaml } from './shared-yaml.ts'

export const ASTRO_OVERRIDE = 'docker-compose.override.yml'

/**
 * Returns the services that run or serve DAG code. The database migration service is omitted, because it neither
 * receives `.env` nor needs Vault.
 */
export function astroServices(airflow: string): string[] {
  return airflow.startsWith('2')
    ? ['scheduler', 'webserver', 'triggerer']
    : ['scheduler', 'dag-processor', 'api-server', 'triggerer']
}

/** Returns the parts of the Astro CLI's built-in compose file that affect Airflow's lookups. */
export function astroBase(airflow: string): string {
  const service = (name: string): object => ({
    build: '.',
    command: ['airflow', name],
    networks: ['airflow'],
    env_file: [{ path: './.env', required: false }],
    volumes: ['dags', 'plugins', 'include'].map((folder) => `./${folder}:/usr/local/airflow/${folder}`),
  })
  const services = Object.fromEntries(astroServices(airflow).map((name) => [name, service(name)]))
  return JSON.stringify({ services, networks: { airflow: {} } })
}

/**
 * Sets `COMPOSE_FILE` so that plain `docker compose` ignores Astro's override file. Without this setting, `docker
 * compose` would merge the override file into the folder's compose file, and fail because Astro's services have no
 * image. Call this before editing the override file.
 * @throws {NotEditable}
 */
export function hideFromCompose(draft: Draft, override: string, base: string, services: readonly string[]): void {
  if (draft.variable('COMPOSE_FILE') !== '') return
  const names = new SharedYaml(draft.read(override) || '{}').keysAt(['services'])
  const others = names.filter((name) => !services.includes(name))
  if (others.length === 0) return draft.setVariable('COMPOSE_FILE', base)
  // Adding the first Astro service to the override file would break docker compose, so throw. If the file has an Astro
  // service already, docker compose is failing anyway.
  if (others.length === names.length)
    throw new NotEditable(
      `docker compose merges ${override} into ${base} and would reject Astro's services. Rename ${base}`,
    )
}
