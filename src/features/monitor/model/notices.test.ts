import { expect, it } from 'vitest'
import { ALERTS, type Firing, titleOf } from './alerts.ts'
import { nextOnsets, noticeLines, noticesOf, slackBody } from './notices.ts'

const MINUTE = 60_000
const alert = (name: string, labels = {}): Firing => ({ ...ALERTS.find((one) => one.name === name), labels, notes: [] })

/** Returns what is posted in each round. A round is a minute and the alerts whose condition holds then. */
function posts(rounds: [number, Firing[]][]): string[][] {
  let onsets = nextOnsets(new Map(), [], 0)
  const posted = new Set<string>()
  return rounds.map(([minute, firing]) => {
    onsets = nextOnsets(onsets, firing, minute * MINUTE)
    const { started, ended } = noticesOf(firing, onsets, posted, minute * MINUTE)
    for (const one of started) posted.add(titleOf(one))
    for (const title of ended) posted.delete(title)
    return [...started.map(titleOf), ...ended.map((title) => `end ${title}`)]
  })
}

it('posts an alert once after its delay, and then its end', () => {
  const sealed = [alert('PlenumSealed')]
  const rounds = [0, 1, 2, 3].map((minute): [number, Firing[]] => [minute, sealed])
  expect(posts([...rounds, [4, []], [5, []]])).toEqual([[], [], ['PlenumSealed'], [], ['end PlenumSealed'], []])
})

it('says nothing of a condition that ends within the delay, and then waits anew', () => {
  const sealed = [alert('PlenumSealed')]
  expect(
    posts([
      [0, sealed],
      [1, []],
      [2, sealed],
      [3, sealed],
    ]).flat(),
  ).toEqual([])
})

it('mutes an alert while its cause fires, and posts it if it outlasts that', () => {
  const [down, failed] = [alert('PlenumVaultDown'), alert('PlenumCheckFailed')]
  expect(
    posts([
      [0, [down, failed]],
      [10, [down, failed]],
      [11, [failed]],
    ]),
  ).toEqual([[], ['PlenumVaultDown'], ['PlenumCheckFailed', 'end PlenumVaultDown']])
})

it("mutes only the same role's alert", () => {
  const firing = [
    alert('PlenumCredentialEnded', { role: 'ci' }),
    ...['ci', 'airflow'].map((role) => alert('PlenumCredentialEnding', { role })),
  ]
  expect(posts([[0, firing]])).toEqual([['PlenumCredentialEnded role=ci', 'PlenumCredentialEnding role=airflow']])
})

it("keeps an entry's name from becoming Slack's markup", () => {
  const started = [{ ...alert('PlenumDrift'), notes: ['variable:<!channel> & <https://example.com|here>'] }]
  const { text, mrkdwn } = JSON.parse(slackBody(noticeLines({ started, ended: [] })))
  expect([text.split('\n')[1].trim(), mrkdwn]).toEqual([
    'variable:&lt;!channel&gt; &amp; &lt;https://example.com|here&gt;',
    false,
  ])
})
