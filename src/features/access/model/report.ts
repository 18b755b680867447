/**
 * Renders an access review as files for an auditor. Names and paths come from untrusted requests, so they are escaped.
 */
import { visible } from '../../../base/sensitive/index.ts'
import type { ReviewPeriod } from './coverage.ts'
import type { Surveyed } from './review.ts'
import type { ReviewedGrant } from './verdicts.ts'
import { isoSecond } from '../../../base/text/time.ts'

export interface AccessReview extends ReviewPeriod, Surveyed {
  readonly hub: string
  readonly environment: string
  readonly logs: readonly string[]
  /** Vault paths that could not be read or evaluated. */
  readonly unseen: readonly string[]
  readonly grants: readonly ReviewedGrant[]
}

type Rows = readonly (readonly string[])[]

export function grantRows(grants: readonly ReviewedGrant[]): Rows {
  return [
    ['verdict', 'policy', 'holder or rule', 'last use', 'why'],
    ...grants.map(({ verdict, policy, holder, rule, lastUse, why = '' }) => [
      verdict,
      policy,
      rule ? `${rule.capability} on ${rule.path}` : `${holder?.kind} ${holder?.name}`,
      lastUse === undefined ? '' : isoSecond(lastUse),
      why,
    ]),
  ]
}

/** Returns the contents of the report files, keyed by file name. */
export function reportFiles(review: AccessReview): Record<string, string> {
  const { grants, gaps, unseen, maxSilence, readsLeftOut } = review
  const reads = [
    ['who', 'path', 'reads', 'denied', 'first', 'last'],
    ...review.reads.map((one) => [
      one.who,
      one.path,
      `${one.reads}`,
      `${one.denied}`,
      isoSecond(one.first),
      isoSecond(one.last),
    ]),
  ]
  const having = (...verdicts: string[]) => table(grantRows(grants.filter(({ verdict }) => verdicts.includes(verdict))))
  const page = [
    `# Access review of ${plain(review.hub)}, environment ${plain(review.environment)}`,
    `These audit logs contain ${review.requests} requests from ${isoSecond(review.since)} to ${isoSecond(review.until)}:`,
    list(review.logs),
    gaps.length === 0
      ? 'The logs cover the period.'
      : `**Unused grants could not be identified, because the logs do not cover the whole period.**\n\n${list(gaps)}`,
    maxSilence === undefined ? '' : `Idle periods of up to ${maxSilence / 3_600_000} hours were not counted as gaps.`,
    unseen.length === 0
      ? ''
      : `These paths could not be read or evaluated, and may grant more access:\n\n${list(unseen)}`,
    `## Grants that can be removed\n\n${having('unused')}`,
    `## Grants with inconclusive evidence\n\n${having('unproven')}`,
    `## Grants to keep\n\n${having('used', 'kept')}`,
    `## Who read what\n\n${table(reads)}`,
    readsLeftOut === 0 ? '' : `**The table reached its size limit. ${readsLeftOut} reads were omitted.**`,
  ]
  return {
    'review.md': `${page.filter((part) => part !== '').join('\n\n')}\n`,
    'grants.csv': csv(grantRows(grants)),
    'reads.csv': csv(reads),
  }
}

const plain = (text: string) => visible(text).replaceAll(/[\\`*[\]<>|&~$]|\b_|_\b/g, '\\$&')
const list = (texts: readonly string[]) => texts.map((text) => `- ${plain(text)}`).join('\n')

function table([head = [], ...rows]: Rows): string {
  if (rows.length === 0) return 'None.'
  return [head, head.map(() => '---'), ...rows].map((row) => `| ${row.map(plain).join(' | ')} |`).join('\n')
}

/** Formats rows as CSV. A leading apostrophe stops spreadsheets from evaluating a cell as a formula. */
function csv(rows: Rows): string {
  const cell = (text: string) =>
    `"${visible(text)
      .replace(/^\s*[=+\-@]/, "'$&")
      .replaceAll('"', '""')}"`
  return rows.map((row) => `${row.map(cell).join(',')}\r\n`).join('')
}
