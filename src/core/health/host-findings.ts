/**
 * Decides what the reports of Airflow's hosts say about the hub. Pure.
 *
 * Invariant: once a host's Airflow has answered, a lack of answers is a problem until the host is revoked and replaced.
 */
import { abridged } from '../../base/text/plural.ts'
import { spanText } from '../../base/text/span.ts'
import { NOT_ASKED, VERDICT } from '../../hub/formats/check-result.ts'
import { inviteCommand } from '../../hub/access/host-roles.ts'
import { accessOf, isRoleInUse, readersOf, shortRoleName } from '../../hub/index.ts'
import { subjectOf } from '../probe/answer.ts'
import type { HostReport } from '../records/host-report.ts'
import type { OpenHub } from '../runtime/open-hub.ts'
import { hostUnitName } from '../systemd/unit-name.ts'
import { lookupsOf } from '../verify/lookup.ts'
import { type Finding, note, notChecked, problem } from './outcome.ts'
import { plenum } from '../../base/findings/command-line.ts'
import type { HostOrder } from '../hosts/order.ts'

export interface KnownHost {
  readonly host: string
  /** Undefined if there is none, or if it is damaged. */
  readonly report: HostReport | undefined
  /** Undefined if an earlier release invited the host. */
  readonly order?: HostOrder | undefined
  readonly hasReported: boolean
  readonly isRevoked: boolean
}

/** Times are in Unix ms, and 0 for never. */
interface Situation extends Pick<OpenHub, 'hub' | 'target' | 'environment'> {
  readonly now: number
  readonly restoredAt: number
  /** When `plenum verify` last asked all of Airflow. */
  readonly verifiedAt: number
  /** What has changed since the reports. */
  readonly doubt?: string | undefined
}

export const HOSTS_EVIDENCE = "Airflow's hosts"

const MISSED_REPORTS = 3
/** For the lookups themselves, and for clocks that differ. */
const SLACK_MS = 300_000

export function hostFindings(hosts: readonly KnownHost[], at: Situation): Finding[] {
  const current = hosts.filter(({ isRevoked }) => !isRevoked)
  const reports = current.flatMap(({ report }) => report ?? [])
  const findings = [...current.flatMap((one) => ofHost(one, at)), ...ofRoles(hosts, reports, at)]
  if (reports.length > 0 && findings.every(({ state }) => state === 'note')) {
    const names = current.flatMap(({ host, report }) => (report ? host : []))
    const checkedAt = new Date(Math.min(...reports.map((one) => one.at))).toISOString()
    const unit = hostUnitName('airflow', at.hub.name, at.environment)
    const hint = `wait for the next one, or run \`systemctl start ${unit}\` on ${abridged(names, 2)}`
    findings.unshift(
      at.doubt === undefined
        ? note(`lookups succeeded on ${abridged(names, 2)}`, undefined, { code: VERDICT, checkedAt })
        : notChecked(`${NOT_ASKED}: ${at.doubt}`, hint, { code: VERDICT }),
    )
  }
  return findings.map((one) => ({ ...one, evidence: HOSTS_EVIDENCE }))
}

function joinAgain(host: string, { environment }: Situation): string {
  return `run \`${inviteCommand({ purpose: 'airflow', host, environment })}\`, and join with that invitation`
}

function ofHost({ host, report, order, hasReported }: KnownHost, at: Situation): Finding[] {
  const { hub, environment, now, restoredAt } = at
  const unit = hostUnitName('airflow', hub.name, environment)
  const journal = `run \`journalctl -u ${unit}\` there`
  const unread = problem(
    `Airflow on ${host} has not read from Vault since the restore`,
    `if the CA is new, ${joinAgain(host, at)}, then restart Airflow; otherwise run \`systemctl start ${unit}\` there`,
  )
  // A result of `verify` counts only for a host whose Airflow has never answered.
  const isUnread = restoredAt > 0 && (report?.answeredAt ?? at.verifiedAt) <= restoredAt
  if (!hasReported && isUnread) return [{ ...unread, hint: `upgrade Plenum there, then ${joinAgain(host, at)}` }]
  if (!hasReported)
    return [note(`host ${host} has never reported its lookups`, `upgrade Plenum there, then ${joinAgain(host, at)}`)]
  if (report === undefined)
    return [problem(`the report of host ${host} cannot be read`, `upgrade Plenum, or ${journal}`)]
  if (report.at > now + SLACK_MS)
    return [problem(`the report of host ${host} is dated in the future`, "compare this machine's clock with Vault's")]
  if (report.at <= restoredAt) return [unread]
  const isLongAgo = (time: number): boolean => now - time > MISSED_REPORTS * report.everyMs + SLACK_MS
  if (isLongAgo(report.at))
    return [
      problem(
        `host ${host} has not reported for ${spanText((now - report.at) / 1000)}: it is down or cannot reach Vault`,
        `${journal}; if the host is gone, run ${plenum(`revoke host:${host}`)}`,
      ),
    ]
  const checkedAt = new Date(report.at).toISOString()
  const isBehind = order !== undefined && report.orderedAt !== undefined && report.orderedAt < order.at
  // What the report says about the earlier files may be fixed already.
  if (isBehind && now - order.at < SLACK_MS)
    return [notChecked(`${NOT_ASKED}: ${host} is taking its new files`, 'wait a minute', { code: VERDICT })]
  const findings = [
    ...(isBehind
      ? [
          problem(
            "the host has not taken Airflow's new files",
            `${journal}; for a new address or CA, ${joinAgain(host, at)}`,
          ),
        ]
      : []),
    ...ofReport(host, report, at),
  ]
  const { answeredAt = report.at } = report
  if (answeredAt < report.at && !isLongAgo(answeredAt) && findings.every(({ state }) => state === 'not-checked'))
    findings.push(note('Airflow has stopped answering', findings[0]?.hint ?? journal))
  return findings.map((one) => ({
    ...one,
    state: one.state === 'not-checked' && (isUnread || isLongAgo(answeredAt)) ? 'problem' : one.state,
    message: `on ${host}, ${one.message}`,
    checkedAt,
  }))
}

/** A host looks up whatever is in its role's folders, but only declared entries have to arrive. */
function ofReport(
  host: string,
  { role: name, listed, lists = [], orderedAt, findings }: HostReport,
  at: Situation,
): Finding[] {
  const role = readersOf(accessOf(at.hub, at.target)).find((one) => one.name === name)
  if (role === undefined)
    return [problem(`Airflow uses role ${name}, which the hub no longer has`, joinAgain(host, at))]
  const declared = new Set(lookupsOf(at.hub, role).map(subjectOf))
  const unlisted = [...declared].filter((one) => /^(?:env|option):/.test(one) && !listed.includes(one))
  const added = unlisted.filter((one) => lists.length > 0 && one.startsWith('env:'))
  const lacking = unlisted.filter((one) => !added.includes(one))
  const rejoin = `${orderedAt === undefined ? joinAgain(host, at) : `run ${plenum('apply')} as the operator`}, then restart Airflow`
  const restart =
    at.hub.airflow.compose === true ? "run `docker compose restart` with Airflow's services" : 'restart Airflow'
  const askAgain = `${restart}, and wait a minute for the next report`
  return [
    ...(lacking.length === 0 ? [] : [problem(`Airflow is not set up to get ${abridged(lacking, 3)}`, rejoin)]),
    ...(added.length === 0 ? [] : [problem(`Airflow lacked ${abridged(added, 3)} at the last report`, askAgain)]),
    ...findings.flatMap(({ subjects, ...one }) => {
      const own = subjects?.filter((subject) => declared.has(subject))
      if (own === undefined) return one
      return own.length === 0 ? [] : { ...one, message: `${one.message} (${abridged(own, 3)})` }
    }),
  ]
}

/** Finds the roles for which no host reports. */
function ofRoles(hosts: readonly KnownHost[], reports: readonly HostReport[], at: Situation): Finding[] {
  const { hub, target, verifiedAt } = at
  return readersOf(accessOf(hub, target))
    .filter((role) => isRoleInUse(hub, role) && !reports.some((one) => one.role === role.name))
    .flatMap((role) => {
      const none = `no host reports for role ${shortRoleName(role)}`
      const lost = hosts.filter(({ report }) => report?.role === role.name && report.at > verifiedAt)
      if (lost.length === 0) return reports.length === 0 ? [] : notChecked(`${NOT_ASKED}: ${none}`)
      return problem(
        `${none} since the revocation of ${abridged(
          lost.map(({ host }) => host),
          3,
        )}`,
        `${joinAgain('HOST', at)}; if Airflow now logs in another way, run ${plenum('verify')}`,
      )
    })
}
