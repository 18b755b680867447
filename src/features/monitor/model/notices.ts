/** Decides which alerts to post to a webhook, with the delays and the muting of the Prometheus rules. Pure. */
import { ALERTS, type Firing, MUTES, noteLines, titleOf } from './alerts.ts'

/** When each alert's condition began to hold, in ms, by the alert's title. */
export type Onsets = ReadonlyMap<string, number>

export function nextOnsets(before: Onsets, firing: readonly Firing[], now: number): Onsets {
  return new Map(firing.map(titleOf).map((title) => [title, before.get(title) ?? now]))
}

export interface Notices {
  readonly started: readonly Firing[]
  /** Titles. */
  readonly ended: readonly string[]
}

/** `posted` has the titles of the alerts that were posted, and whose end was not. */
export function noticesOf(
  firing: readonly Firing[],
  onsets: Onsets,
  posted: ReadonlySet<string>,
  now: number,
): Notices {
  const delayOf = ({ name }: Firing): number => (ALERTS.find((one) => one.name === name)?.minutes ?? 0) * 60_000
  const due = firing.filter((one) => now - (onsets.get(titleOf(one)) ?? now) >= delayOf(one))
  const isMuted = ({ name, labels }: Firing): boolean =>
    MUTES.some(
      ({ source, targets, equal }) =>
        targets.includes(name) &&
        due.some((other) => other.name === source && equal.every((key) => other.labels[key] === labels[key])),
    )
  return {
    started: due.filter((one) => !posted.has(titleOf(one)) && !isMuted(one)),
    ended: [...posted].filter((title) => !onsets.has(title)),
  }
}

export function noticeLines({ started, ended }: Notices): string[] {
  return [
    ...started.flatMap((one) => [
      `${one.severity} ${titleOf(one)}: ${one.summary}`,
      ...noteLines(one).map((note) => `    ${note}`),
    ]),
    ...ended.map((title) => `resolved ${title}`),
  ]
}

/** Slack cuts a longer message. */
const MAX_LENGTH = 35_000

/** Slack would read `<!channel>` and `<URL|text>` in an entry's name as markup. */
export function slackBody(lines: readonly string[]): string {
  const text = lines.join('\n').slice(0, MAX_LENGTH)
  return JSON.stringify({
    text: text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;'),
    mrkdwn: false,
  })
}
