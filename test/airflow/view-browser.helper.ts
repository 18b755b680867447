/** Each action on Airflow's two pages, in Chromium, and what the next task gets. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { findChromium, NO_CHROMIUM } from '../../scripts/chromium.mjs'
import { connectionForm } from './connection-form.helper.ts'
import type { WritingAirflow } from './writing-airflow.helper.ts'

const [FIRST, SECOND, THIRD] = ['canary-page-1d8e', 'canary-page-62fa', 'canary-page-b370']

export function testViewInBrowser(line: string, running: () => WritingAirflow): void {
  const open = async () => {
    const { page, task } = await running().openPage()
    const { address } = running().server
    const folder = process.env['PLENUM_TEST_SCREENSHOTS']
    const look = async (name: string) => folder && page.screenshot({ path: join(folder, `${line}-${name}.png`) })
    const result = async () => {
      const text = await page
        .getByText(/Not (?:saved|deleted|changed)|successfully|has been|have been/)
        .first()
        .innerText()
      return text.includes('Not ') ? text : ''
    }
    return { page, task, look, result, address, form: connectionForm(line, page, address) }
  }

  it('gives the next task what was saved on the Connections page', { timeout: 900_000 }, async ({ skip }) => {
    skip(findChromium() === undefined, NO_CHROMIUM)
    const { hub, set, stored, post } = running()
    const { page, task, look, result, address, form } = await open()
    const row = (id: string) => page.getByRole('row', { name: id })

    expect(await form.create('ferry', { host: 'north', login: 'clerk', password: FIRST })).toBe('')
    expect(await task('created')).toEqual(['north', FIRST])
    expect(await form.edit('ferry', { password: SECOND })).toBe('')
    expect(await task('edited')).toEqual(['north', SECOND])

    await page.goto(`${address}/connections`)
    await row('ferry').getByRole('button', { name: 'Edit Connection' }).click()
    await page.locator('input[name=host]').fill('127.0.0.1')
    await set('ferry', 'password', THIRD)
    await page.getByRole('button', { name: 'Save' }).click()
    expect(await result()).toBe('')
    expect(await task('stale')).toEqual(['127.0.0.1', THIRD])

    // The form has typed fields for these keys, and must send their masks back.
    const extra = { project: 'harbour', num_retries: 123456, keyfile_dict: FIRST, idp_issuer_url: SECOND, own: [1] }
    await post('cloud', { conn_type: 'google_cloud_platform', extra: JSON.stringify(extra) })
    await page.goto(`${address}/connections`)
    await row('cloud').getByRole('button', { name: 'Edit Connection' }).click()
    await page.locator('textarea[name=description]').fill('edited')
    if (line === '3.3') await page.getByRole('button', { name: 'Extra Fields', exact: true }).click()
    await page.locator('#element_project').fill('basin')
    await look('form')
    await page.getByRole('button', { name: 'Save' }).click()
    expect(await result()).toBe('')
    expect(await stored('cloud')).toMatchObject({ description: 'edited', extra: { ...extra, project: 'basin' } })

    // The page masks both parts of this login.
    const [login, password] = ['role_id', 'secret_id'].map((name) =>
      readFileSync(join(hub.roleFolder, name), 'utf8').trim(),
    )
    const approle = { conn_type: 'vault', host: '127.0.0.1', port: hub.port, extra: '{"auth_type": "approle"}' }
    await post('tested', { ...approle, login, password })
    await page.goto(`${address}/connections`)
    await row('tested').getByRole('button', { name: 'Test Connection' }).click()
    expect(
      await page
        .getByText(/Test Connection \w+/)
        .first()
        .innerText(),
    ).toMatch(/Succe/)
    await look('connections')

    expect(await form.edit('owned', { host: 'typed' })).toMatch(/Not saved.*plenum.yaml/)
    expect(await form.remove('owned')).toMatch(/Not deleted.*plenum remove owned/)
    await look('not-deleted')

    await page.goto(`${address}/connections`)
    await row('ferry').getByRole('button', { name: 'Edit Connection' }).click()
    await page.locator('input[name=host]').fill('west')
    await hub.seal()
    try {
      await page.getByRole('button', { name: 'Save' }).click()
      expect(await result()).toMatch(/Not saved.*sealed/)
      await page
        .getByText(/Not saved/)
        .first()
        .scrollIntoViewIfNeeded()
      await look('sealed-form')
      for (const name of ['connections', 'variables']) {
        await page.goto(`${address}/${name}`)
        await page
          .getByText(/Not listed.*sealed/)
          .first()
          .waitFor()
        await look(`sealed-${name}`)
      }
    } finally {
      await hub.unseal()
    }
    expect(await form.remove('ferry')).toBe('')
    expect(await task('deleted')).toBe('AirflowNotFoundException')

    await page.reload()
    for (const id of ['cloud', 'tested']) await row(id).locator('label').first().click()
    await page
      .getByRole('button', { name: /^Delete( Connections| 2|$)/ })
      .last()
      .click()
    await page
      .getByRole('dialog')
      .getByRole('button', { name: /Delete/ })
      .last()
      .click()
    await row('cloud').waitFor({ state: 'detached' })
    await expect.poll(() => Promise.all(['cloud', 'tested'].map((id) => stored(id)))).toEqual(['deleted', 'deleted'])
  })

  it('gives the next task what was saved on the Variables page', { timeout: 900_000 }, async ({ skip }) => {
    skip(findChromium() === undefined, NO_CHROMIUM)
    const { hub } = running()
    const { page, task, look, result, address } = await open()
    const act = async (key: string | undefined, button: string, fields = {}, submit: string | RegExp = 'Save') => {
      await page.goto(`${address}/variables`)
      await (key ? page.getByRole('row', { name: key }) : page).getByRole('button', { name: button }).click()
      for (const [name, value] of Object.entries(fields)) await page.locator(`[name=${name}]`).fill(value)
      await page.getByRole('dialog').getByRole('button', { name: submit }).click()
      return result()
    }
    const got = (run: string, variable: string) => task(run, { variable })

    await hub.api('secret/data/airflow/variables/webhook', { data: { value: FIRST } })
    expect(await act('webhook', 'Edit Variable', { description: 'For alerts' })).toBe('')
    expect(await got('described', 'webhook')).toBe(FIRST)
    expect(await act('webhook', 'Edit Variable', { value: SECOND })).toBe('')
    expect(await got('changed', 'webhook')).toBe(SECOND)
    expect(await act(undefined, 'Add Variable', { key: 'webhook', value: THIRD })).toMatch(/Vault already has webhook/)
    await look('variable-exists')
    expect(await act(undefined, 'Add Variable', { key: 'cursor', value: 'typed' })).toBe('')
    expect(await got('added', 'cursor')).toBe('typed')
    expect(await task('written', { variable: 'cursor', set: 'from a task' })).toBe('from a task')

    await page.goto(`${address}/variables`)
    await page.getByRole('button', { name: 'Import Variables' }).click()
    const buffer = Buffer.from(JSON.stringify({ webhook: THIRD, cursor: 'imported' }))
    await page
      .locator('input[type=file]')
      .setInputFiles({ name: 'variables.json', mimeType: 'application/json', buffer })
    await page.getByRole('dialog').getByText('Overwrite', { exact: true }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Import', exact: true }).click()
    expect(await result()).toBe('')
    await page.getByRole('dialog').waitFor({ state: 'hidden' })
    await look('variables')
    expect([await got('imported', 'webhook'), await got('imported_row', 'cursor')]).toEqual([THIRD, 'imported'])

    expect(await act('webhook', 'Delete Variable', {}, /Delete/)).toMatch(/Not deleted.*plenum remove webhook/)
    expect(await act('cursor', 'Delete Variable', {}, /Delete/)).toBe('')
    expect(await got('gone', 'cursor')).toMatch(/Error|NotFound/)
  })
}
