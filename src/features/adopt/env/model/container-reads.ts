/**
 * Decides which variables of an env file a container other than Airflow reads. When in doubt, it reads them. Pure.
 */
import { READ_BY_OTHERS } from '../../../../sources/dags/edits/index.ts'

export interface OtherProgram {
  /** The image, or the base image of the Dockerfile. */
  readonly image: string
  /** The command, and the text of the project's files that are in the container. */
  readonly text: string
}

/** Common images, and the prefixes of the variables that they read. */
const IMAGES: readonly (readonly [RegExp, RegExp])[] = [
  [/postgres|postgis|timescale|pgvector/, /^(?:POSTGRES|PG)/],
  [/mysql|mariadb/, /^(?:MYSQL|MARIADB)_/],
  [/redis|valkey/, /^(?:REDIS|VALKEY)/],
  [/mongo/, /^(?:MONGO|ME_)/],
  [/minio/, /^(?:MINIO|MC)_/],
  [/rabbitmq/, /^RABBITMQ_/],
  [/pgadmin/, /^PG/],
  [/metabase/, /^MB_/],
  [/clickhouse/, /^CLICKHOUSE_/],
  [/neo4j/, /^NEO4J_/],
  [/kafka(?!.*connect)|zookeeper|schema-registry|redpanda/, /^(?:KAFKA|ZOO|SCHEMA_REGISTRY|REDPANDA|CONFLUENT)/],
  [/^(?:elasticsearch|opensearch|kibana)$/, /^(?:ELASTIC|ES_|OPENSEARCH|KIBANA)/],
  [/^(?:grafana|grafana-oss)$/, /^GF_/],
  [/^(?:cassandra|influxdb|qdrant)$/, /^(?:CASSANDRA|(?:DOCKER_)?INFLUX|QDRANT)/],
  [/^(?:nginx|httpd|haproxy|adminer|prometheus|statsd-exporter|mailhog|mailpit)$/, /^(?:NGINX|ADMINER|MH|MP)_/],
]

/** Images that run only the project's own code. */
const RUNTIME = /^(?:python|uv|node|golang|alpine|busybox|debian|ubuntu)$/

const READS_ALL = /env_prefix|environ\.(?:items|keys|copy)\b|(?:\bin |dict\(|\*\*)os\.environ|process\.env(?![.\w])/

const SERVER = /^(?:postgres(?:ql)?|mysql|mariadb|mongo(?:db)?|db|database|redis|valkey|rabbitmq|kafka|vault|openbao)$/

const programOf = (image: string): string => image.replace(/[:@][^/]*$/, '').replace(/.*\//, '')

/** Whether a service is a database, a broker or another common server, even if the project builds its image. */
export function isStockServer(service: string, image: string): boolean {
  const program = programOf(image)
  return SERVER.test(service) || SERVER.test(program) || IMAGES.some(([pattern]) => pattern.test(program))
}

export function readsVariable({ image, text }: OtherProgram): (name: string) => boolean {
  const program = programOf(image)
  const prefix = IMAGES.find(([pattern]) => pattern.test(program))?.[1]
  if (prefix !== undefined) return (name) => prefix.test(name) || text.includes(name)
  if (!RUNTIME.test(program) || READS_ALL.test(text)) return () => true
  const lower = text.toLowerCase()
  return (name) => {
    // A library reads names such as GROQ_API_KEY, and code may compute the first part of a name.
    const words = name.toLowerCase().split('_')
    const clues = [words[0] ?? '', words.slice(-2).join('_')]
    if (/^_?AIRFLOW/.test(name)) return text.includes(name)
    return READ_BY_OTHERS.test(name) || clues.some((clue) => lower.includes(clue))
  }
}
