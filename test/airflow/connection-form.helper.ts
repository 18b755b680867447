/** Fills in Airflow's own forms for connections. Each action returns the error that the page shows, if any. */
import type { Page } from 'playwright-core'
import type { AirflowLine } from './airflow.helper.ts'

type Fields = Readonly<Record<string, string>>

export interface ConnectionForm {
  create(id: string, fields: Fields): Promise<string>
  edit(id: string, fields: Fields): Promise<string>
  remove(id: string): Promise<string>
}

export const connectionForm = (line: AirflowLine, page: Page, address: string): ConnectionForm =>
  (line === '2.11' ? flaskForm : reactForm)(page, address)

async function fill(page: Page, fields: Fields): Promise<void> {
  for (const [name, value] of Object.entries(fields)) await page.locator(`input[name=${name}]`).fill(value)
}

function reactForm(page: Page, address: string): ConnectionForm {
  const open = async (id: string | undefined, button: string) => {
    await page.goto(`${address}/connections`)
    await (id === undefined ? page : page.getByRole('row', { name: id })).getByRole('button', { name: button }).click()
  }
  const submit = async (button: string | RegExp) => {
    await page.getByRole('dialog').getByRole('button', { name: button }).click()
    const outcome = page.getByText(/Not (?:saved|deleted)|successfully|has been/).first()
    const text = await outcome.innerText()
    await outcome.scrollIntoViewIfNeeded()
    return text.includes('Not ') ? text : ''
  }
  return {
    async create(id, fields) {
      await open(undefined, 'Add Connection')
      await page.getByRole('dialog').getByRole('combobox').first().fill('http')
      await page.getByRole('option', { name: /^http$/i }).click()
      await fill(page, { connection_id: id, ...fields })
      return submit('Save')
    },
    async edit(id, fields) {
      await open(id, 'Edit Connection')
      await fill(page, fields)
      return submit('Save')
    },
    async remove(id) {
      await open(id, 'Delete Connection')
      return submit(/Delete/)
    },
  }
}

function flaskForm(page: Page, address: string): ConnectionForm {
  const submit = async (button: string) => {
    await Promise.all([
      page.waitForResponse((response) => response.request().method() === 'POST'),
      page.getByText(button, { exact: true }).filter({ visible: true }).click(),
    ])
    await page
      .getByText(/Not (?:saved|deleted)|(?:Added|Changed|Deleted) Row/)
      .first()
      .waitFor()
    return (await page.getByText(/Not (?:saved|deleted)/).allInnerTexts()).join()
  }
  const open = async (id: string, link: string) => {
    await page.goto(`${address}/connection/list/`)
    await page.getByRole('row', { name: id }).locator(link).click()
  }
  return {
    async create(id, fields) {
      await page.goto(`${address}/connection/add`)
      await page.locator('select[name=conn_type]').selectOption('http', { force: true })
      await fill(page, { conn_id: id, ...fields })
      return submit('Save')
    },
    async edit(id, fields) {
      await open(id, 'a[href*="/edit/"]')
      await page.waitForLoadState()
      await fill(page, fields)
      return submit('Save')
    },
    async remove(id) {
      await open(id, 'a.confirm')
      return submit('OK')
    },
  }
}
