/** Edits a connection and a variable on Airflow 3's pages, in Chromium. */
import { join } from 'node:path'
import { connectionForm } from '../../airflow/connection-form.helper.ts'
import { startChromium } from '../../../scripts/chromium.mjs'
import { newSecret, PATIENT, type Trial } from './trial.helper.ts'

/** Returns what each page said to the edit, and what the next task got. */
export async function editOnPages(trial: Trial, label: string): Promise<string[]> {
  const address = await trial.driver.apiAddress()
  await using browser = await startChromium(new URL(address).hostname)
  const page = await browser.newPage()
  page.setDefaultTimeout(PATIENT.timeout)
  const edits = {
    connection: (password: string) => connectionForm('3.4', page, address).edit('shop', { password }),
    async variable(value: string) {
      await page.goto(`${address}/variables`)
      await page.getByRole('row', { name: 'till_token' }).getByRole('button', { name: 'Edit Variable' }).click()
      await page.locator('[name=value]').fill(value)
      await page.getByRole('dialog').getByRole('button', { name: 'Save' }).click()
      const text = await page
        .getByText(/Not saved|successfully|has been/)
        .first()
        .innerText()
      return text.includes('Not saved') ? text : ''
    },
  }
  const outcomes: string[] = []
  for (const [name, edit] of Object.entries(edits)) {
    const value = newSecret()
    const refusal = await edit(value)
    const folder = process.env['PLENUM_TEST_SCREENSHOTS']
    if (folder) await page.screenshot({ path: join(folder, `contract-${label}-${name}.png`) })
    const got = (await trial.task([name])).got[name]
    const said = refusal === '' ? 'saved' : refusal.includes('`plenum ') ? 'refused' : refusal
    outcomes.push(`${said}, and the task gets the ${{ [value]: 'new', [trial.values[name]]: 'old' }[got] ?? got} value`)
    if (got === value) trial.values[name] = value
  }
  return outcomes
}
