/** Where `plenum credentials join` puts things on Airflow's host, and the units that it writes. Pure. */
import { join } from 'node:path'
import type { HostLogin } from '../../../core/hosts/login-file.ts'
import { renewalPeriodMs } from '../../../core/hosts/renew.ts'
import { NODE_SANDBOX } from '../../../core/schedule/service.ts'
import { SYSTEM_PROGRAM } from '../../../core/systemd/host.ts'
import { hostUnitName } from '../../../core/systemd/unit-name.ts'
import { SERVED_FILE } from '../../../core/runtime/served.ts'

export interface HostLayout {
  /** The name of the timer and its service, without a suffix. */
  readonly unit: string
  /** Airflow's user can read this folder, but not write to it. */
  readonly airflowFolder: string
  /** Without Compose: the logins and settings of an API server that has its own user. */
  readonly serverFolder: string
  /** Only root can read this folder. */
  readonly stateFolder: string
  readonly loginFile: string
  /** With Compose: what Airflow's containers mount. They may run as any user, so only its parent keeps others out. */
  readonly mounted: string
  /** The same for the API server alone. */
  readonly writer: string
  readonly envFolder: string
  readonly servedFile: string
}

export function layoutOf({
  hub,
  environment,
  purpose = 'airflow',
}: Pick<HostLogin, 'hub' | 'environment'> & Partial<HostLogin>): HostLayout {
  const unit = hostUnitName(purpose, hub, environment)
  const stateFolder = `/var/lib/${unit}`
  const airflowFolder = `/etc/${unit}`
  return {
    unit,
    airflowFolder,
    serverFolder: join(airflowFolder, 'api-server'),
    stateFolder,
    loginFile: join(stateFolder, 'login.json'),
    mounted: join(stateFolder, 'container'),
    writer: join(stateFolder, 'api-server'),
    envFolder: join(airflowFolder, 'env'),
    servedFile: join(airflowFolder, SERVED_FILE),
  }
}

export function renewalService({ airflowFolder, stateFolder, loginFile }: HostLayout): string {
  return `[Unit]
Description=Renew this host's Vault credentials
Wants=network-online.target
After=network-online.target
StartLimitIntervalSec=0

[Service]
Type=oneshot
ExecStart=${SYSTEM_PROGRAM.join(' ')} credentials renew --host-login ${loginFile}
TimeoutStartSec=20min
UMask=0077
LimitCORE=0
MemorySwapMax=0
NoNewPrivileges=yes
# The files with Airflow's secret ID belong to Airflow's user.
CapabilityBoundingSet=CAP_CHOWN CAP_DAC_OVERRIDE
PrivateTmp=yes
PrivateDevices=yes
ProtectHome=read-only
ProtectSystem=strict
ReadWritePaths=${stateFolder} ${airflowFolder}
${NODE_SANDBOX}
# The renewal checks whether Airflow's processes have restarted.
ProtectProc=default
`
}

export function renewalTimer(lifetimeMs: number): string {
  return `[Unit]
Description=Renew this host's Vault credentials

[Timer]
OnActiveSec=10
OnUnitInactiveSec=${Math.floor(renewalPeriodMs(lifetimeMs) / 1000)}
AccuracySec=1

[Install]
WantedBy=timers.target
`
}

/** It sorts after `override.conf`, and a later EnvironmentFile wins over earlier ones and over `Environment=`. */
export function dropInPath(service: string): string {
  return `/etc/systemd/system/${service}.d/zz-plenum.conf`
}

const BACKEND_VARIABLES = ['SECRETS__BACKEND', 'WORKERS__SECRETS_BACKEND'].flatMap((option) =>
  ['', '_KWARGS'].flatMap((part) => ['', '_CMD', '_SECRET'].map((suffix) => `AIRFLOW__${option}${part}${suffix}`)),
)

/** Unsets the backend's other variables, because Airflow prefers inline kwargs to a command. */
export function dropIn({ unit }: HostLayout, environmentFile: string, settings: string): string {
  const unset = BACKEND_VARIABLES.filter((name) => !settings.includes(`\n${name}=`))
  return `# Written by \`plenum credentials join\`.
[Unit]
# The host reports its lookups as soon as Airflow has started.
Wants=${unit}.service
Before=${unit}.service

[Service]
EnvironmentFile=${environmentFile}
UnsetEnvironment=${unset.join(' ')}
`
}
