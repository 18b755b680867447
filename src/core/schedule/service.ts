/** Generates a sandboxed systemd unit for a long-running command. Pure. */
import { type Invocation, unitBody, unitText, unitWord } from './timer.ts'

export interface Service extends Invocation {
  readonly isRoot: boolean
  /** The absolute paths of existing folders that the service may write to. Everything else is read-only. */
  readonly writable: readonly string[]
  /** The absolute paths that the service reads, in addition to the program and its working folder. */
  readonly reads: readonly string[]
  /** A folder that systemd creates at each start, relative to /run. */
  readonly runtimeFolder?: string | undefined
  readonly port?: number | undefined
  /** Additional groups of the service's user. */
  readonly groups?: readonly string[] | undefined
  /** The units that start before this one and stop after it. */
  readonly after?: readonly string[] | undefined
}

/** The restrictions under which Node still runs, as lines of a `[Service]` section. */
export const NODE_SANDBOX = `ProtectProc=invisible
ProtectClock=yes
ProtectHostname=yes
ProtectKernelLogs=yes
ProtectKernelModules=yes
ProtectKernelTunables=yes
ProtectControlGroups=yes
RestrictAddressFamilies=AF_INET AF_INET6 AF_UNIX AF_NETLINK
RestrictNamespaces=yes
RestrictRealtime=yes
RestrictSUIDSGID=yes
LockPersonality=yes
# Node's JIT compiler needs @pkey and does not work with MemoryDenyWriteExecute.
SystemCallArchitectures=native
SystemCallFilter=@system-service @pkey
SystemCallErrorNumber=EPERM`

const TEMPORARY = /^\/(?:var\/)?tmp(?:\/|$)/

export function serviceUnit(service: Service): string {
  const { name, summary, program, folder, env, isRoot, reads, runtimeFolder, port = 0 } = service
  // If the service uses any path in a temporary folder, `PrivateTmp` must be off, because it would hide that path.
  const usesTmp = [
    ...program,
    folder,
    ...Object.values(env).flatMap((value) => value.split(':')),
    ...reads,
    ...service.writable,
  ].some((path) => TEMPORARY.test(path))
  const writable = [...service.writable, ...(usesTmp ? ['/tmp'] : [])]
  const binding = port > 0 && port < 1024 ? ['CAP_NET_BIND_SERVICE'] : []
  const lines = (key: string, paths: readonly string[]): string =>
    paths.map((path) => `${key}=${unitWord(path)}\n`).join('')
  const runtime =
    runtimeFolder === undefined ? '' : `${lines('RuntimeDirectory', [runtimeFolder])}RuntimeDirectoryPreserve=yes\n`
  return `[Unit]
Description=${unitText(summary)}
Wants=network-online.target
After=${['network-online.target', ...(service.after ?? [])].join(' ')}
StartLimitIntervalSec=0

[Service]
Type=exec
${unitBody(service)}${lines('SupplementaryGroups', service.groups ?? [])}Restart=on-failure
RestartSec=10
RestartPreventExitStatus=2
UMask=0077
# Plenum records a rejected login here, so that it does not retry after a restart.
StateDirectory=${name}
StateDirectoryMode=0700
# Keep secrets in memory from being written to disk by a core dump or swap.
LimitCORE=0
MemorySwapMax=0
NoNewPrivileges=yes
CapabilityBoundingSet=${[...(isRoot ? ['CAP_DAC_OVERRIDE'] : []), ...binding].join(' ')}
AmbientCapabilities=${binding.join(' ')}
PrivateTmp=${usesTmp ? 'no' : 'yes'}
PrivateDevices=yes
ProtectHome=read-only
ProtectSystem=strict
${lines('ReadWritePaths', writable)}${runtime}${NODE_SANDBOX}

[Install]
WantedBy=multi-user.target
`
}
