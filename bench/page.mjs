/** Measures Entries of the web page in Chromium, with 5,000 rows beside 50. */
import { findChromium, NO_CHROMIUM, startChromium } from '../scripts/chromium.mjs'
import { serveSample } from '../scripts/sample-page.mjs'

const PROJECTS = 10
const named = (count, make) => Object.fromEntries(Array.from({ length: count }, (_, index) => make(index)))
const median = (values) => Math.round(values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)])

/** Runs in the page. Each time ends when the next frame has been drawn. */
async function measure() {
  const drawn = () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)))
  while (document.querySelector('.entries .age') === null) await drawn()
  const usable = performance.now()
  const filter = document.querySelector('.search')
  const keys = []
  for (const letter of 'p3_db_1') {
    const began = performance.now()
    filter.value += letter
    filter.dispatchEvent(new Event('input'))
    await drawn()
    keys.push(performance.now() - began)
  }
  return { usable, key: Math.max(...keys) }
}

export async function page({ quick, print, note }) {
  if (findChromium() === undefined) return note(`the web page is not measured: ${NO_CHROMIUM}`)
  const browser = await startChromium()
  print('\n| rows of Entries | from a new tab to rows with ages, ms | slowest key in the filter, ms |\n|---|---|---|')
  for (const rows of [50, 5000]) {
    const connection = { conn_type: 'postgres', host: 'db.example.com', password: { generate: {} } }
    const projects = named(PROJECTS, (project) => [
      `p${project}`,
      { connections: named(rows / PROJECTS, (index) => [`project_p${project}_db_${index}`, connection]) },
    ])
    const sample = await serveSample(projects, { dev: 1 })
    const context = await browser.newContext()
    await sample.signIn(context)
    const times = []
    for (let round = 0; round < (quick ? 1 : 5); round += 1) {
      const tab = await context.newPage()
      await tab.goto(`${sample.address}/ui/`)
      times.push(await tab.evaluate(measure))
      await tab.close()
    }
    print(
      `| ${rows.toLocaleString('en')} | ${median(times.map(({ usable }) => usable))} | ${median(times.map(({ key }) => key))} |`,
    )
    await context.close()
    await sample.close()
  }
  await browser.close()
}
