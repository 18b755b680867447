/** Tests what Plenum's own page in Airflow left behind. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { plenum, usePlaces } from '../../support/hub-place.helper.ts'
import { unpackRelease } from '../../support/release-sample.helper.ts'

usePlaces()

it("removes the page's key, settings and code, and gives Airflow's own pages their role", async () => {
  const place = await unpackRelease('0.4.0')
  const run = async (line: string, wanted = 0): Promise<string> => {
    const { status, stdout, stderr } = await plenum(place, line.split(' '))
    expect(status, `${line}: ${stdout}${stderr}`).toBe(wanted)
    return stdout + stderr
  }
  const [file, folder] = ['plenum.yaml', '.plenum/credentials/dev/airflow'].map((name) => join(place.hub, name))
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8')
  writeFileSync(
    file,
    readFileSync(file, 'utf8').replace('airflow: {', '$& page: true, ui_url: "https://plenum.example.com",'),
  )
  mkdirSync(join(folder, 'plenum_airflow/page'), { recursive: true })
  expect(await run('plan', 1)).toMatch(/airflow\.page in [^]*plenum upgrade/)

  expect(await run('upgrade --yes')).toContain('create role plenum-harbour-airflow-page')
  expect(readFileSync(file, 'utf8')).not.toContain('page:')
  await run('up --detach --yes')
  expect(existsSync(join(folder, 'plenum_airflow/page'))).toBe(false)
  expect(JSON.parse(read('plugin.json'))).toMatchObject({ uiUrl: 'https://plenum.example.com/ui/dev', view: {} })
  expect(JSON.parse(read('page_login.json')).secret_id).toBe(read('../airflow-page/secret_id'))
})
