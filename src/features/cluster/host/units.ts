/** Generates the systemd units of an installed server. Pure. */
import { checkSecondsOf } from '../../../core/cluster/certificate-lifetime.ts'
import { nodeUnit } from '../../../core/cluster/deployment.ts'
import { hostPathsOf } from '../../../core/cluster/host-paths.ts'
import { SYSTEM_PROGRAM } from '../../../core/systemd/host.ts'
import { type SystemFile, unitFile } from '../../../core/systemd/installation.ts'
import { AUDIT_GROUP, UNSEAL_SHARES_FILE } from '../../../core/systemd/installed-server.ts'
import type { Bundle } from './bundle.ts'

export const CERTIFICATE_TIMER = 'plenum-certificate.timer'
export const AUDIT_WATCH = 'plenum-audit.path'

const PLENUM = SYSTEM_PROGRAM.join(' ')

const SANDBOX = `# Keys in memory reach no disk.
LimitCORE=0
MemorySwapMax=0
NoNewPrivileges=yes
PrivateTmp=yes
PrivateDevices=yes
ProtectHome=yes
ProtectSystem=strict`

export function unitFiles({ cluster, node }: Pick<Bundle, 'cluster' | 'node'>): SystemFile[] {
  const { server } = cluster
  const unit = `${server}.service`
  const seconds = checkSecondsOf(cluster)
  const logs = hostPathsOf(server).logs
  return [
    unitFile(unit, nodeUnit(cluster, node)),
    unitFile(
      `${unit}.d/plenum.conf`,
      `[Unit]
Wants=plenum-unseal.service

[Service]
# Renews a certificate that expired while the host was off. It runs as root, so it must not use the server's HOME.
ExecStartPre=-+${SYSTEM_PROGRAM.toSpliced(1, 0, 'HOME=/root').join(' ')} cluster renew --installed --quiet
`,
    ),
    unitFile(
      'plenum-unseal.service',
      `[Unit]
Description=Unseal ${server} after it starts
ConditionPathExists=${UNSEAL_SHARES_FILE}
After=${unit}
PartOf=${unit}
StartLimitIntervalSec=0

[Service]
Type=exec
ExecStart=${PLENUM} cluster unseal --installed --wait 10m
CapabilityBoundingSet=CAP_DAC_READ_SEARCH
${SANDBOX}
`,
    ),
    unitFile(
      'plenum-certificate.service',
      `[Unit]
Description=Renew the certificate of ${server}

[Service]
Type=oneshot
ExecStart=${PLENUM} cluster renew --installed
CapabilityBoundingSet=CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER
ReadWritePaths=${hostPathsOf(server).home}
${SANDBOX}
`,
    ),
    unitFile(
      CERTIFICATE_TIMER,
      `[Unit]
Description=Renew the certificate of ${server}

[Timer]
OnActiveSec=${seconds}
OnUnitActiveSec=${seconds}
AccuracySec=1

[Install]
WantedBy=timers.target
`,
    ),
    unitFile(
      'plenum-audit.service',
      `[Unit]
Description=Let the group ${AUDIT_GROUP} read the audit log
StartLimitIntervalSec=0

[Service]
Type=oneshot
User=${server}
# An audit device with mode 0600 sets that mode whenever it opens its file.
ExecStart=/usr/bin/env find ${logs}/ -maxdepth 1 -type f -name *.log* ! -perm -g+r -exec chmod g+r {} +
`,
    ),
    unitFile(
      AUDIT_WATCH,
      `[Unit]
Description=Let the group ${AUDIT_GROUP} read the audit log
Wants=plenum-audit.timer

[Path]
PathChanged=${logs}

[Install]
WantedBy=paths.target
`,
    ),
    unitFile(
      'plenum-audit.timer',
      `[Unit]
Description=Let the group ${AUDIT_GROUP} read the audit log
PartOf=${AUDIT_WATCH}

[Timer]
# The path unit misses a change that happens while the service runs.
OnActiveSec=60
OnUnitInactiveSec=60
`,
    ),
  ]
}
