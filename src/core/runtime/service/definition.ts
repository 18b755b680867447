/** Defines the service's container, for Compose and for `docker run`, and its server's configuration. Pure. */
import { block, OPENBAO_IMAGE, settings } from '../../../vault/server-hcl.ts'
import { LABELS } from '../../docker/containers.ts'
import { SEAL_KEY_ID, SERVICE_ADDRESS, SERVICE_PORTS, VAULT_SERVICE } from './names.ts'
import type { ServiceStore } from './store.ts'

export interface ContainerUser {
  /** `UID:GID` */
  readonly user: string
  /** True if the container must opt out of the engine's userns-remap. */
  readonly isRemapped: boolean
}

/** Returns the container user that has the host user's access to mounted files. */
export function containerUser(
  { system, security }: { readonly system: string; readonly security: readonly string[] },
  { uid, gid, isWsl }: { readonly uid: number; readonly gid: number; readonly isWsl: boolean },
): ContainerUser {
  // Rootless Docker and Docker Desktop's file sharing present the user's files as root's. WSL 2 keeps their owner.
  const isRoot = security.includes('name=rootless') || (system.startsWith('Docker Desktop') && !isWsl)
  return { user: isRoot ? '0:0' : `${uid}:${gid}`, isRemapped: security.includes('name=userns') }
}

/** The image declares the last two as volumes. Mounting over them avoids anonymous volumes. */
const [CONFIG, RAFT, LOGS] = ['/openbao/config', '/openbao/file', '/openbao/logs']

/** The files without which OpenBao would start an empty or damaged store. */
export const DATA_FILES: readonly string[] = ['vault.db', 'raft/raft.db']

export function serverConfig(): string {
  const { containers, cluster, host } = SERVICE_PORTS
  const listener = (port: number, tls: Record<string, string | boolean>): string[] =>
    block('listener "tcp"', settings({ address: `0.0.0.0:${port}`, cluster_address: `127.0.0.1:${port + 1}`, ...tls }))
  return [
    ...settings({ api_addr: SERVICE_ADDRESS, cluster_addr: `https://127.0.0.1:${cluster}`, max_lease_ttl: '87600h' }),
    // The node is a standby while it starts, and could answer before it has replayed its last writes.
    ...settings({ disable_standby_reads: true }),
    ...block('storage "raft"', settings({ path: RAFT, node_id: VAULT_SERVICE, performance_multiplier: 1 })),
    ...listener(containers, { tls_cert_file: 'node.pem', tls_key_file: 'node.key' }),
    ...listener(host, { tls_disable: true }),
    ...block('seal "static"', settings({ current_key_id: SEAL_KEY_ID, current_key: 'file://seal.key' })),
    // As on the embedded server: a container with a retired secret ID must not lock out the others.
    ...block('user_lockout "approle"', settings({ disable_lockout: 'true' })),
    ...block('telemetry', settings({ prometheus_retention_time: '24h', disable_hostname: true })),
    ...block(
      'audit "file" "file"',
      block('options', settings({ file_path: `${LOGS}/audit.log`, mode: '0600', elide_list_responses: 'true' })),
    ),
    '',
  ].join('\n')
}

const SERVE = 'bao server -config=server.hcl'

const REQUIRE_STORE = `for file in seal.key ${DATA_FILES.map((name) => `${RAFT}/${name}`).join(' ')}; do
  [ -s $file ] || { echo "The data or key of this Vault is missing ($file). Run: plenum up" >&2; exit 1; }
done`

const AUDIT_LOG_BYTES = 32 * 2 ** 20

/**
 * Engines before 25 have one interval for all checks, so it is short, and a success is reused for a minute. This is the
 * container's only timer, so it also rotates the audit log.
 */
const HEALTH_CHECK = `${REQUIRE_STORE}
minute=/dev/shm/healthy.$(date +%H%M)
[ ! -e $minute ] || exit 0
rm -f /dev/shm/healthy.*
bao read -address=http://127.0.0.1:${SERVICE_PORTS.host} -format=raw sys/health | grep '"sealed":false,"standby":false' || exit 1
cd ${LOGS}
if [ "$(stat -c %s audit.log)" -gt ${AUDIT_LOG_BYTES} ]; then
  for n in 3 2 1; do [ ! -e audit.log.$n ] || mv audit.log.$n audit.log.$((n + 1)); done
  mv audit.log audit.log.1
fi
[ -e audit.log ] || kill -HUP 1
touch $minute`

/** Stops the server at the end of standard input, which also comes when Plenum is killed. */
export const SERVE_UNTIL_EOF: string = `exec 3<&0; (cat <&3; kill $$) & exec ${SERVE}`

/**
 * With SELinux, relabelling the mounts instead would open the seal key to other containers. `no-new-privileges` is left
 * out, because no container starts with it on Docker's snap package.
 */
const SECURITY_OPTIONS = ['label=disable']

function mountsOf({ server, raft, logs }: ServiceStore) {
  return [
    { source: server, target: CONFIG, read_only: true },
    { source: raft, target: RAFT, read_only: false },
    { source: logs, target: LOGS, read_only: false },
  ]
}

/** Returns the text of the file that the project's service extends. JSON is valid YAML. */
export function serviceFileText(store: ServiceStore, { user, isRemapped }: ContainerUser): string {
  const service = {
    image: OPENBAO_IMAGE,
    labels: { [LABELS.store]: store.id },
    // The image's own entry point would take ownership of the mounted files.
    entrypoint: ['sh', '-c', `${REQUIRE_STORE}\nexec ${SERVE}`],
    user,
    ...(isRemapped && { userns_mode: 'host' }),
    working_dir: CONFIG,
    init: true,
    // Airflow's official file uses `always`, so Airflow returns after a reboot even if it was stopped.
    restart: 'always',
    cap_drop: ['ALL'],
    security_opt: SECURITY_OPTIONS,
    ulimits: { core: 0 },
    ports: [`127.0.0.1:${store.port}:${SERVICE_PORTS.host}`],
    // Docker would create a missing folder as root.
    volumes: mountsOf(store).map((mount) => ({ type: 'bind', ...mount, bind: { create_host_path: false } })),
    // Podman lacks the `local` driver, and an engine's default driver may refuse these options.
    logging: { driver: 'json-file', options: { 'max-size': '5m', 'max-file': '2' } },
    healthcheck: { test: ['CMD-SHELL', HEALTH_CHECK], interval: '2s', timeout: '30s', start_period: '120s' },
  }
  const text = JSON.stringify({ services: { [VAULT_SERVICE]: service } }, undefined, 2).replaceAll('$', () => '$$')
  return `# Generated by \`plenum up\` for this machine. Do not edit or commit it.\n${text}\n`
}

/** Returns the arguments of `docker` for a temporary container. */
export function temporaryArguments(store: ServiceStore, { user, isRemapped }: ContainerUser): string[] {
  return [
    'run',
    '--rm',
    '--interactive',
    '--init',
    `--label=${LABELS.store}=${store.id}`,
    `--label=${LABELS.temporary}=true`,
    `--user=${user}`,
    ...(isRemapped ? ['--userns=host'] : []),
    `--workdir=${CONFIG}`,
    '--cap-drop=ALL',
    ...SECURITY_OPTIONS.map((option) => `--security-opt=${option}`),
    '--ulimit=core=0',
    '--log-driver=none',
    `--publish=127.0.0.1:${store.port}:${SERVICE_PORTS.host}`,
    ...mountsOf(store).map(({ source, target, read_only }) => bindMountFlag(source, target, read_only)),
    '--entrypoint=sh',
    OPENBAO_IMAGE,
    '-c',
    SERVE_UNTIL_EOF,
  ]
}

/** Docker parses the flag's value as CSV. */
export function bindMountFlag(source: string, target: string, isReadOnly: boolean): string {
  return `--mount=type=bind,"source=${source.replaceAll('"', '""')}",target=${target},readonly=${isReadOnly}`
}
