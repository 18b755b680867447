/**
 * What `astro dev start` does with a project. It merges docker-compose.override.yml into a compose file of its own, whose
 * services get `.env` as their env file. It fills in `${NAME}` from the shell alone.
 */
import { NotEditable } from '../../../hub/index.ts'
import type { Draft } from './draft.ts'
import { SharedYaml } from './shared-yaml.ts'

export const ASTRO_OVERRIDE = 'docker-compose.override.yml'

/** The services that run DAG code or serve it. The one that migrates the database gets no `.env`, and needs no Vault. */
export function astroServices(airflow: string): string[] {
  return airflow.startsWith('2')
    ? ['scheduler', 'webserver', 'triggerer']
    : ['scheduler', 'dag-processor', 'api-server', 'triggerer']
}

/** As much of the Astro CLI's own compose file as matters for Airflow's lookups. */
export function astroBase(airflow: string): string {
  const service = (name: string): object => ({
    build: '.',
    command: ['airflow', name],
    env_file: [{ path: './.env', required: false }],
    volumes: ['dags', 'plugins', 'include'].map((folder) => `./${folder}:/usr/local/airflow/${folder}`),
  })
  return JSON.stringify({ services: Object.fromEntries(astroServices(airflow).map((name) => [name, service(name)])) })
}

/**
 * Plain `docker compose` merges the override into a compose file beside it too, and would refuse Astro's services, which
 * have no image there. `COMPOSE_FILE` makes it leave the override out. Call it before the override is edited.
 * @throws {NotEditable}
 */
export function hideFromCompose(draft: Draft, override: string, base: string, services: readonly string[]): void {
  if (draft.variable('COMPOSE_FILE') !== '') return
  const names = new SharedYaml(draft.read(override) || '{}').keysAt(['services'])
  const others = names.filter((name) => !services.includes(name))
  if (others.length === 0) return draft.setVariable('COMPOSE_FILE', base)
  // With one of Astro's services in it, docker compose refuses it already.
  if (others.length === names.length)
    throw new NotEditable(
      `docker compose merges ${override} into ${base}, and would refuse Astro's services in it. Rename ${base}`,
    )
}
