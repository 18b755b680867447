/** Environment variables in a local `plenum ui`, which keeps plenum.yaml in sync. */
import { expect, it, onTestFinished } from 'vitest'
import { parse } from 'yaml'
import { hubWith } from '../features/laptop/env-vars.helper.ts'
import { foldersOf, usePlaces } from '../support/hub-place.helper.ts'
import { startPlenum } from '../support/plenum.helper.ts'
import { CANARY, useBrowser, visit } from './visitor.helper.ts'

usePlaces()
useBrowser()

async function openUi(dag?: string) {
  const hub = hubWith('\n  shop:\n    variables: { region: north }')
  if (dag !== undefined) {
    hub.dag(dag)
    await hub.run('set TILL_KEY --yes', 'planted-till')
  }
  await hub.run('up --detach --port 0')
  const ui = startPlenum(['ui', '--port', '0', '--print-link'], { cwd: hub.place.hub, env: foldersOf(hub.place) })
  onTestFinished(async () => {
    ui.child.kill()
    await ui.ended
    await hub.run('down')
  })
  await expect.poll(ui.stdout, { timeout: 60_000 }).toContain('\n')
  const person = await visit(ui.stdout().trim())
  const save = async () => {
    await person.page
      .getByRole('dialog')
      .last()
      .getByRole('button', { name: /^(?:Save|Delete|Undelete|Restore)/, disabled: false })
      .click()
    await person.page.getByRole('dialog').first().waitFor({ state: 'detached' })
    expect(await hub.run('status')).toContain('no problems')
  }
  return {
    ...hub,
    person,
    save,
    listed: () => parse(hub.yaml()).projects.shop.env_vars,
    got: async (name: string) => new RegExp(`^${name}=(.*)`, 'm').exec(await hub.run('run -- env'))?.[1],
  }
}

it('pastes five keys with one save, then changes, restores and removes one', async () => {
  const { person, save, listed, got } = await openUi()
  const keys = ['TILL_KEY', 'MAIL_KEY', 'SHOP_TOKEN', 'DB_PASSWORD']
  await person.press('Entries', 'Paste .env')
  await person.type('Lines', [...keys.map((name) => `${name}=${CANARY}${name}`), 'RETRIES=3'].join('\n'))
  await person.press('Review 5 entries')
  await person.inspects('Mask in task logs')
  await save()
  const secret = { external: true }
  expect(listed()).toEqual({
    ...Object.fromEntries(keys.map((name) => [name, secret])),
    RETRIES: { ...secret, setting: true },
  })
  await person.inspects('SHOP_TOKEN')
  expect(await person.page.innerText('body')).not.toContain('env/')

  await person.press('TILL_KEY')
  await person.inspects('environment variable')
  await person.enter('Value', `${CANARY}new`)
  await save()
  expect(await got('TILL_KEY')).toBe(`${CANARY}new`)

  await person.press('Entries', 'MAIL_KEY')
  await person.enter('Value', `${CANARY}mail`)
  await save()
  await person.press('Entries', 'TILL_KEY', 'Restore version 1')
  await save()
  expect([await got('TILL_KEY'), await got('MAIL_KEY')]).toEqual([`${CANARY}TILL_KEY`, `${CANARY}mail`])

  await person.press('Delete')
  await person.inspects(/Also edits .*plenum\.yaml/)
  await save()
  expect([listed().TILL_KEY, await got('TILL_KEY'), await got('MAIL_KEY')]).toEqual([
    undefined,
    undefined,
    `${CANARY}mail`,
  ])
  await person.press('Undelete')
  await save()
  expect([listed().TILL_KEY, await got('TILL_KEY')]).toEqual([secret, `${CANARY}TILL_KEY`])
})

it('does not call a new variable unused before the DAGs were scanned for it', async () => {
  const { person, save } = await openUi(
    'import os\nwith DAG("load"):\n    os.environ["TILL_KEY"], os.environ["MAIL_KEY"]\n',
  )
  await person.press('Entries', 'TILL_KEY')
  await person.inspects('dag.py')
  await person.press('Entries', 'New entry', 'Environment variable')
  await person.enter('Name', 'MAIL_KEY')
  await person.enter('Value', CANARY)
  await save()
  await person.inspects('Not known')
  expect(await person.page.innerText('main')).not.toContain('No DAG')
})

it("adds a hub's first variable by its name, removes it, and adds another", async () => {
  const { person, save, listed, got } = await openUi()
  for (const name of ['TILL_KEY', 'MAIL_KEY']) {
    await person.press('Entries', 'New entry', 'Environment variable')
    await person.enter('Name', name)
    await person.enter('Value', CANARY + name)
    await save()
    expect([Object.keys(listed()), await got(name)]).toEqual([[name], CANARY + name])
    await person.press('Delete')
    await save()
    expect(listed()).toEqual({})
  }
})
