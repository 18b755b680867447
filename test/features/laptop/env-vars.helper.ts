/** A hub on its own embedded Vault, for the tests of environment variables. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect } from 'vitest'
import { newPlace, plenum } from '../../support/hub-place.helper.ts'

export const LISTED = `
  shop:
    connections:
      stock: { external: true }
    variables:
      region: { external: true }
    env_vars:
      TILL_KEY: { external: true }
      MAIL_KEY: { external: true }
      KEY_FILE: { external: true, as: file }
      DBT_PASSWORD: { connection: stock, field: password }
      SHOP_REGION: { variable: region }`

export function hubWith(projects: string, settings = '') {
  const place = newPlace()
  const file = join(place.hub, 'plenum.yaml')
  writeFileSync(
    file,
    `version: 1\nhub: quay\nairflow: { version: "3.3", provider: "4.8"${settings} }\nprojects:${projects}\n`,
  )
  const run = async (line: string, input = '', status = 0) => {
    const ran = await plenum(place, line.split(' '), { input, env: { CI: '' } })
    expect(ran.status, ran.stdout + ran.stderr).toBe(status)
    expect(ran.stderr).not.toContain('planted')
    return ran.stdout + ran.stderr
  }
  return {
    place,
    run,
    yaml: () => readFileSync(file, 'utf8'),
    write: (text: string) => writeFileSync(file, text),
    value: async (name: string) => (await run(`show ${name} --reveal`)).trim(),
    dag: (text: string) => writeFileSync(join(place.hub, 'dag.py'), text),
    dotenv: (text: string) => writeFileSync(join(place.hub, '.env'), text),
  }
}
