/** Checks each environment's `maintenance` settings. */
import { isAbsolute } from 'node:path'
import { durationMs } from '../../base/text/index.ts'
import { listenAddressOf } from '../maintenance-schema.ts'
import type { RuleContext } from './rule.ts'

export function checkMaintenance({ draft: { hub }, document, findings }: RuleContext): void {
  for (const [name, { kind, maintenance }] of hub.environments) {
    if (maintenance === undefined) continue
    const above = ['environments', name, 'maintenance']
    const complain = (keys: readonly string[], text: string, hint: string): void => {
      const path = [...above, ...keys]
      findings.error({ path: document.has(path) ? path : above, on: 'key' }, { code: 'hub-maintenance', text, hint })
    }
    const requireDuration = (keys: readonly string[], given: string | undefined, max: string): void => {
      const ms = given === undefined ? 1000 : (durationMs(given) ?? 0)
      if (ms < 1000 || ms > (durationMs(max) ?? 0))
        complain(keys, `${keys.at(-1)} must be a duration from 1s to ${max}`, `for example  ${keys.at(-1)}: ${max}`)
    }
    const {
      backup,
      interval,
      rotate_every: rotateEvery,
      retire_after: retireAfter,
      audit_logs: logs = [],
    } = maintenance
    if (kind !== 'remote')
      complain(
        [],
        'the maintenance service needs a Vault with an address',
        'for a Vault on this machine, use --schedule',
      )
    requireDuration(['interval'], interval, '5m')
    requireDuration(['rotate_every'], rotateEvery, '1d')
    requireDuration(['retire_after'], retireAfter, '365d')
    requireDuration(['backup', 'every'], backup?.every, '1d')
    if (listenAddressOf(maintenance) === undefined)
      complain(['listen'], 'listen must be HOST:PORT', 'for example  listen: 127.0.0.1:9466')
    if (backup !== undefined && !isHostPath(backup.to) && !/^s3:\/\/\S+$/.test(backup.to))
      complain(
        ['backup', 'to'],
        'expected an absolute path or s3://BUCKET/FOLDER',
        'for example  to: /var/backups/plenum',
      )
    if (!logs.every(isHostPath))
      complain(['audit_logs'], 'expected absolute paths', 'for example  audit_logs: [/var/log/plenum]')
  }
}

/** A systemd unit cannot name a path that has a control character or a backslash. */
const isHostPath = (path: string): boolean => isAbsolute(path) && !/[\p{Cc}\\]/u.test(path)
