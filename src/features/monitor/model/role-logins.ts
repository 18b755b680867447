/**
 * Finds Airflow's Kubernetes and JWT roles whose logins Vault rejects. Records may arrive in any order and more than
 * once. Pure.
 *
 * A rejected login shows only the hash of its role, so the hashes are learned from other records.
 */
import { groupBy } from '../../../base/collections/groups.ts'
import type { AuditRecord } from '../../../core/audit-log/index.ts'
import { type Sample, sample } from '../../../core/health/metrics.ts'
import { asPlatformLogin, type HubAccess, readersOf } from '../../../hub/index.ts'

const MIN_REJECTIONS = 3
const KEPT_REJECTIONS = 50
/** Beyond this number, rejections are kept only for known roles, because clients can make up any number of names. */
const MAX_ROLES = 1000

export class RoleLogins {
  /** The names of Airflow's roles, by their paths in Vault. */
  #roles = new Map<string, string>()
  /** The same paths, by `keyOf`. */
  readonly #paths = new Map<string, string>()
  readonly #lastLogins = new Map<string, number>()
  readonly #rejections = new Map<string, AuditRecord[]>()
  #named = ''

  watch(access: HubAccess): void {
    const roles = readersOf(access).filter(({ login }) => asPlatformLogin(login) !== undefined)
    this.#roles = new Map(roles.map(({ name, login }) => [`auth/${asPlatformLogin(login)?.mount}/role/${name}`, name]))
  }

  learn(record: AuditRecord): void {
    const { path, who, isLogin, policyHash } = record
    if (isLogin) {
      const role = rolePath(path, String(who.metadata['role']))
      if (this.#roles.has(role)) this.#paths.set(keyOf(record), role)
    } else if (policyHash !== undefined && this.#roles.has(path)) {
      // The drift check reads each role, whose policy has the role's name and thus its hash, unless it was changed.
      const key = path.replace(/[^/]+$/, policyHash)
      if (!this.#paths.has(key)) this.#paths.set(key, path)
    }
  }

  /** Returns the role of a login, if it is known to be one of Airflow's. */
  roleOf(record: AuditRecord): string | undefined {
    const key = keyOf(record)
    return record.path.endsWith('/login') ? this.#roles.get(this.#paths.get(key) ?? key) : undefined
  }

  add(record: AuditRecord): void {
    if (record.isProbe || !record.path.endsWith('/login')) return
    const [key, role] = [keyOf(record), this.roleOf(record)]
    if (record.outcome === 'ok') {
      if (role !== undefined) this.#lastLogins.set(role, Math.max(record.time, this.#lastLogins.get(role) ?? 0))
    } else if (role !== undefined || this.#rejections.size < MAX_ROLES) {
      const others = (this.#rejections.get(key) ?? []).filter((one) => idOf(one) !== idOf(record))
      this.#rejections.set(key, [...others, record].sort((a, b) => a.time - b.time).slice(-KEPT_REJECTIONS))
    }
  }

  /** Returns the roles that cannot log in, and at most one sample for all of them. */
  judge(since: number): { readonly rejected: readonly string[]; readonly samples: Sample[] } {
    for (const [key, all] of this.#rejections) if (all.every(({ time }) => time < since)) this.#rejections.delete(key)
    const recent = [...this.#rejections.values()].flat().filter(({ time }) => time >= since)
    const byRole = groupBy(recent, (record) => this.roleOf(record))
    const rejected = [...this.#roles.values()].filter((role) =>
      isOutage((byRole.get(role) ?? []).filter(({ time }) => time >= (this.#lastLogins.get(role) ?? 0))),
    )
    // Keep the label while its role is rejected, because Prometheus restarts an alert whose labels change.
    if (!rejected.includes(this.#named)) this.#named = rejected[0] ?? ''
    const labels = { client: 'airflow', role: this.#named }
    const notes = rejected.map((role) => `role ${role}`)
    const samples = rejected.length === 0 ? [] : [sample('plenum_recent_login_failures', notes.length, labels, notes)]
    return { rejected, samples }
  }
}

/**
 * Each pod has its own address, and Plenum's backend retries with the same token. `plenum verify --kubectl` does
 * neither: it tries each account's token once, from one machine.
 */
function isOutage(rejections: readonly AuditRecord[]): boolean {
  const byToken = groupBy(rejections, (one) => one.jwtHash ?? idOf(one))
  const addresses = new Set(rejections.map(({ who }) => who.address))
  return Math.max(addresses.size, ...Array.from(byToken.values(), ({ length }) => length)) >= MIN_REJECTIONS
}

const rolePath = (loginPath: string, role: string): string => `${loginPath.slice(0, -'login'.length)}role/${role}`
const keyOf = ({ path, roleHash, roleName }: AuditRecord): string => rolePath(path, roleHash ?? roleName ?? '')
const idOf = ({ time, who, clientPort }: AuditRecord): string => `${time} ${who.address} ${clientPort}`
