/** The systemd units that `plenum credentials join` writes. Pure. */
import type { HostLayout } from '../../../core/hosts/layout.ts'
import { NODE_SANDBOX } from '../../../core/schedule/service.ts'
import { SYSTEM_PROGRAM } from '../../../core/systemd/host.ts'

const JOBS = {
  renew: { summary: "Renew this host's Vault credentials", flags: '' },
  watch: { summary: "Look for new files for Airflow, and for Airflow's restart", flags: ' --watch' },
}

export const watchUnit = ({ unit }: HostLayout): string => `${unit}-watch`

export function hostService({ airflowFolder, stateFolder, loginFile }: HostLayout, job: keyof typeof JOBS): string {
  return `[Unit]
Description=${JOBS[job].summary}
Wants=network-online.target
After=network-online.target
StartLimitIntervalSec=0

[Service]
Type=oneshot
ExecStart=${SYSTEM_PROGRAM.join(' ')} credentials renew --host-login ${loginFile}${JOBS[job].flags}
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

export function hostTimer(job: keyof typeof JOBS, periodMs: number): string {
  return `[Unit]
Description=${JOBS[job].summary}

[Timer]
OnActiveSec=10
OnUnitInactiveSec=${Math.floor(periodMs / 1000)}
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

/** Returns the backend's variables that the settings lack. Airflow would prefer inline kwargs to a command. */
export function unsetVariables(settings: string): string {
  return BACKEND_VARIABLES.filter((name) => !settings.includes(`\n${name}=`)).join(' ')
}

export function dropIn({ unit }: HostLayout, environmentFile: string, settings: string): string {
  return `# Written by \`plenum credentials join\`.
[Unit]
# The host reports its lookups as soon as Airflow has started.
Wants=${unit}.service
Before=${unit}.service

[Service]
EnvironmentFile=${environmentFile}
UnsetEnvironment=${unsetVariables(settings)}
`
}
