/** Checks each environment's `maintenance` settings. */
import { isAbsolute } from 'node:path'
import { durationMs } from '../../base/text/index.ts'
import { NAMESPACE_NAME } from '../access/job-account.ts'
import { type DeploymentSettings, listenAddressOf } from '../schema/maintenance-schema.ts'
import type { RuleContext } from './rule.ts'

const IMAGE = /^\w[\w.:/@-]*$/
const OBJECT_NAME = /^[a-z\d](?:[a-z\d.-]{0,251}[a-z\d])?$/

const DEPLOYMENT_FORMATS: readonly (readonly [keyof DeploymentSettings, RegExp, expected: string, example: string])[] =
  [
    ['image', IMAGE, 'an image name', 'registry.example.com/plenum:0.1.0'],
    ['server_image', IMAGE, 'an image name', 'hashicorp/vault:2.0.1'],
    ['namespace', NAMESPACE_NAME, 'lower-case letters, digits and hyphens', 'plenum'],
    ['folder', /^(?:\.\/)?\w[\w.-]*(?:\/\w[\w.-]*)*\/?$/, "a path inside the hub's folder", 'deploy/plenum'],
    ['ui_url', /^https:\/\/[\w.-]+(?::\d{1,5})?\/?$/, 'an https address without a path', 'https://plenum.example.com'],
    ['pull_secret', OBJECT_NAME, "a Secret's name", 'registry'],
    ['storage', /^[1-9]\d*[MGT]i?$/, 'a size', '10Gi'],
    ['storage_class', OBJECT_NAME, "a storage class's name", 'standard'],
  ]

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
    const { kubernetes } = maintenance
    if (kubernetes === undefined) continue
    for (const [key, format, expected, example] of DEPLOYMENT_FORMATS) {
      const given = kubernetes[key]
      if (given !== undefined && (!format.test(given) || (key === 'ui_url' && !URL.canParse(given))))
        complain(['kubernetes', key], `expected ${expected}`, `for example  ${key}: ${example}`)
    }
    if (logs.length > 0) complain(['audit_logs'], "a pod cannot read Vault's audit logs", 'remove this key')
  }
}

/** A systemd unit cannot name a path that has a control character or a backslash. */
const isHostPath = (path: string): boolean => isAbsolute(path) && !/[\p{Cc}\\]/u.test(path)
