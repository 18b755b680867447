/** A review as files for an auditor. Names and paths come from whoever sent a request, so each stays plain text. */
import { visible } from '../../../base/sensitive/index.ts'
import type { ReviewPeriod } from './coverage.ts'
import type { Surveyed } from './review.ts'
import type { ReviewedGrant } from './verdicts.ts'
import { isoSecond } from '../../../base/text/time.ts'

export interface AccessReview extends ReviewPeriod, Surveyed {
  readonly hub: string
  readonly environment: string
  readonly logs: readonly string[]
  /** Paths in Vault that could not be read or judged. */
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

/** From the name of each file to its text. */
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
    `From ${isoSecond(review.since)} to ${isoSecond(review.until)} there are ${review.requests} requests in these logs:`,
    list(review.logs),
    gaps.length === 0
      ? 'The logs cover the period.'
      : `**The logs do not cover the period, so no grant is shown to be unused.**\n\n${list(gaps)}`,
    maxSilence === undefined ? '' : `A silence of up to ${maxSilence / 3_600_000} hours was declared to be no gap.`,
    unseen.length === 0 ? '' : `These could not be read or judged, and may grant more:\n\n${list(unseen)}`,
    `## Grants that can go\n\n${having('unused')}`,
    `## Grants without proof\n\n${having('unproven')}`,
    `## Grants that stay\n\n${having('used', 'kept')}`,
    `## Who read what\n\n${table(reads)}`,
    readsLeftOut === 0 ? '' : `**The table is full. It lacks ${readsLeftOut} reads.**`,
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

/** The apostrophe keeps a spreadsheet from running a cell as a formula. */
function csv(rows: Rows): string {
  const cell = (text: string) =>
    `"${visible(text)
      .replace(/^\s*[=+\-@]/, "'$&")
      .replaceAll('"', '""')}"`
  return rows.map((row) => `${row.map(cell).join(',')}\r\n`).join('')
}
