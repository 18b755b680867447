/** Makes the sandboxed systemd unit of a command that runs until it is stopped. Pure. */
import { type Invocation, unitBody, unitText, unitWord } from './timer.ts'

export interface Service extends Invocation {
  readonly isRoot: boolean
  /** Absolute paths of existing folders. Everything else is read-only. */
  readonly writable: readonly string[]
  /** Absolute paths that it reads, besides the program and its working folder. */
  readonly reads: readonly string[]
  /** A folder below /run, without that prefix, which systemd creates at each start. */
  readonly runtimeFolder?: string | undefined
  readonly port?: number | undefined
  /** It must not start without its file of secret variables. */
  readonly needsVariables?: boolean | undefined
}

const TEMPORARY = /^\/(?:var\/)?tmp(?:\/|$)/

export function serviceUnit(service: Service): string {
  const { name, summary, program, folder, env, isRoot, reads, runtimeFolder, port = 0, needsVariables } = service
  // A private /tmp would hide these files.
  const usesTmp = [...program, folder, ...Object.values(env), ...reads, ...service.writable].some((path) =>
    TEMPORARY.test(path),
  )
  const writable = [...service.writable, ...(usesTmp ? ['/tmp'] : [])]
  const binding = port > 0 && port < 1024 ? ['CAP_NET_BIND_SERVICE'] : []
  const lines = (key: string, paths: readonly string[]): string =>
    paths.map((path) => `${key}=${unitWord(path)}\n`).join('')
  const runtime =
    runtimeFolder === undefined ? '' : `${lines('RuntimeDirectory', [runtimeFolder])}RuntimeDirectoryPreserve=yes\n`
  return `[Unit]
Description=${unitText(summary)}
Wants=network-online.target
After=network-online.target
StartLimitIntervalSec=0

[Service]
Type=exec
${unitBody(service, needsVariables)}Restart=on-failure
RestartSec=10
RestartPreventExitStatus=2
UMask=0077
# Plenum records a refused login here, so that a restart does not repeat it.
StateDirectory=${name}
StateDirectoryMode=0700
# Secrets in memory reach no disk.
LimitCORE=0
MemorySwapMax=0
NoNewPrivileges=yes
CapabilityBoundingSet=${[...(isRoot ? ['CAP_DAC_OVERRIDE'] : []), ...binding].join(' ')}
AmbientCapabilities=${binding.join(' ')}
PrivateTmp=${usesTmp ? 'no' : 'yes'}
PrivateDevices=yes
ProtectHome=read-only
ProtectSystem=strict
${lines('ReadWritePaths', writable)}${runtime}ProtectProc=invisible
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
# Node compiles code as it runs, so it needs @pkey and cannot have MemoryDenyWriteExecute.
SystemCallArchitectures=native
SystemCallFilter=@system-service @pkey
SystemCallErrorNumber=EPERM

[Install]
WantedBy=multi-user.target
`
}
