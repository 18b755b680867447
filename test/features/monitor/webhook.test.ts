/** The webhook, against a receiver on loopback. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import { json } from 'node:stream/consumers'
import { expect, it, onTestFinished } from 'vitest'
import { ALERTS } from '../../../src/features/monitor/model/alerts.ts'
import { Webhook, webhookUrl } from '../../../src/features/monitor/webhook.ts'

const { signal } = new AbortController()
const FAILING = [{ ...ALERTS.find(({ name }) => name === 'PlenumLookupsFailing'), labels: {}, notes: [] }]

async function receiver() {
  const state = { status: 200, texts: [] as string[] }
  const server = createServer((request, response) => {
    void json(request).then(({ text }) => {
      if (state.status === 200) state.texts.push(text)
      return response.writeHead(state.status).end()
    })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  const url = webhookUrl(`http://127.0.0.1:${server.address().port}/hooks/planted-token`)
  return { state, server, webhook: new Webhook(url, 'shop (prod)') }
}

it('greets, and posts again what the receiver has refused', async () => {
  const { state, webhook } = await receiver()
  await webhook.tell([], signal)
  state.status = 500
  await webhook.tell(FAILING, signal)
  expect(webhook.result()).toMatchObject({ failures: 1, error: 'the webhook responded with status 500' })
  state.status = 200
  for (const firing of [FAILING, FAILING, [], []]) await webhook.tell(firing, signal)
  expect(state.texts.map((text) => text.split('\n'))).toEqual([
    ['Plenum, shop (prod):', 'the monitor has started'],
    ['Plenum, shop (prod):', "critical PlenumLookupsFailing: Airflow's lookups are failing"],
    ['Plenum, shop (prod):', 'resolved PlenumLookupsFailing'],
  ])
  expect(webhook.result().failures).toBe(0)
})

it('reports an unreachable receiver without its URL', async () => {
  const { server, webhook } = await receiver()
  await once(server.close(), 'close')
  await webhook.tell([], signal)
  expect(webhook.result().error).toBe('the webhook is unreachable (ECONNREFUSED)')
})

it.each(['http://hooks.example.com/planted', 'planted', 'file:///planted'])(
  'refuses %s without repeating it',
  (url) => {
    expect(() => webhookUrl(url)).toThrow(/^PLENUM_WEBHOOK_URL is not an https URL$/)
  },
)
