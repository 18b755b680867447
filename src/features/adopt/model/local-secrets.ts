/** Tells the passwords of the project's own containers from the secrets for outside systems. Pure. */
import type { Container } from '../../../sources/read/index.ts'
import { isStock, secretParts } from './file-secrets.ts'

const OF_AIRFLOW =
  /^_?AIRFLOW_(?!_|CONN_|VAR_)|FERNET|^AIRFLOW__.*(?:SECRET_KEY|JWT_SECRET|BASIC_AUTH)$|^--password$|^(?:VAULT|BAO)_DEV_/
const HOST = /@([\w.-]+)[^@]*$|"(?:host|url)": *"(?:\w+:\/\/)?([\w.-]+)/
const PREFIXES = new Map(
  Object.entries({ gf: 'grafana', mb: 'metabase', mysql: 'mariadb', postgres: 'postgis|timescale|pgvector' }),
)

/** When in doubt, a secret is for an outside system. */
export function localSecrets(containers: readonly Container[]): (name: string, parts: readonly string[]) => boolean {
  const hosts = new Set(['localhost', '127.0.0.1', ...containers.map(({ name }) => name)])
  const local = containers.flatMap((container) =>
    [...container.environment].flatMap(([name, value]) => {
      const [, inUrl, inJson] = HOST.exec(value.reveal()) ?? []
      const host = inUrl ?? inJson ?? container.environment.get(name.replace(/PASS\w*$/, 'HOST'))?.reveal() ?? ''
      const isLocal = OF_AIRFLOW.test(name) || hosts.has(host) || configures(name, container)
      return isLocal ? [value.reveal(), ...secretParts(name, value.reveal())] : []
    }),
  )
  return (name, parts) => OF_AIRFLOW.test(name) || isStock(parts.filter((part) => !local.includes(part)))
}

/** A server's image reads the variables that start with its name, such as MINIO_ROOT_PASSWORD. */
function configures(variable: string, { name, image = name, isAirflow }: Container): boolean {
  const word = /^[a-z\d]+/.exec(variable.toLowerCase())?.[0] ?? ''
  const names = [word, PREFIXES.get(word) ?? word].join('|')
  return !isAirflow && word !== '' && new RegExp(String.raw`(?:^|/)(?:${names})(?:\d|ql|db)?(?:[:/@]|$)`).test(image)
}
