/** Runs the commands of docs/emergency.md in their order, on the embedded server. `--yes` stands in for the answer. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { newPlace, plenum, UP, usePlaces } from '../../support/hub-place.helper.ts'

usePlaces()

const place = newPlace()
const page = readFileSync(join(import.meta.dirname, '../../../docs/emergency.md'), 'utf8')

afterAll(() => plenum(place, ['down']))

it('runs every command of the page, and ends with a hub that works', async () => {
  const file = join(place.hub, 'plenum.yaml')
  const broker = '    connections:\n      broker: { conn_type: http, host: broker, password: { env: TRADING_KEY } }\n'
  writeFileSync(file, readFileSync(file, 'utf8') + broker)
  const run = async (args: readonly string[]): Promise<string> => {
    const { status, stdout, stderr } = await plenum(place, args)
    expect(status, `${args.join(' ')}\n${stdout}${stderr}`).toBe(0)
    expect(stdout + stderr).not.toContain('planted-trading-key')
    return stdout + stderr
  }
  await run([...UP, '--detach'])
  await run(['people', 'add', 'analyst', '--right', 'edit', '--project', 'trading', '--yes'])
  expect((await plenum(place, ['revoke', 'broker'])).status).toBe(2)

  const said: Record<string, string> = {}
  for (const [, call = ''] of page.matchAll(/^plenum (.+?)(?: +#.*)?$/gm)) {
    if (call === 'revoke broker --lift') {
      await run(['down'])
      expect((await plenum(place, ['up', '--detach', '--port', '0'])).stderr).toContain(
        'warning: connection:broker is revoked',
      )
    }
    said[call] = await run([...call.split(' '), ...(/^(?:revoke|people) (?!.*--drill)/.test(call) ? ['--yes'] : [])])
  }

  expect(said['revoke broker']).toMatch(/connection:broker {2}role plenum-demo-airflow .* 1x/)
  expect(said['plan']).toContain('role:ci is revoked')
  expect(said['revoke']?.match(/^\S+(?= {2}since)/gm)?.sort()).toEqual(['project:trading', 'role:airflow', 'role:ci'])
  expect(said['revoke trading --drill']).toContain('a drill: nothing was changed')
  await run(['verify'])
})
