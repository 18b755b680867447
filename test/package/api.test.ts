/** The package promises only what docs/reference/api.md describes. */
import { spawnSync } from 'node:child_process'
import { appendFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { root } from '../../scripts/setup.mjs'
import { useFolder } from '../support/folder.helper.ts'

const page = readFileSync(join(root, 'docs/reference/api.md'), 'utf8')
const project = mkdtempSync(join(tmpdir(), 'plenum-api-'))
useFolder(project)
mkdirSync(join(project, 'node_modules'))
symlinkSync(root, join(project, 'node_modules/plenum'))

function documented(entry) {
  const section = page.split(/^## /m).find((text) => text.startsWith(`\`${entry}\``))
  const names = section.match(/^\| `.*? \|/gm).flatMap((cell) => cell.match(/\w+/g))
  return [...names, 'Sensitive', 'sensitive']
}

it.for([
  ['plenum', () => import('../../src/api/index.ts')],
  ['plenum/client', () => import('../../src/api/client.ts')],
  ['plenum/testing', () => import('../../src/api/testing.ts')],
])('%s exports the documented values, and no others', async ([entry, load]) => {
  expect(new Set(Object.keys(await load()))).toEqual(new Set(documented(entry)))
})

it('runs the example of the API reference', () => {
  for (const name of ['plenum.yaml', '.env.example']) cpSync(join(root, 'examples/hub', name), join(project, name))
  writeFileSync(join(project, 'example.mjs'), /^```js plenum\n([^]*?)^```$/m.exec(page)[1])
  const options = { cwd: project, env: { HOME: join(project, 'home') }, encoding: 'utf8' } as const
  const node = (...args) => spawnSync(process.execPath, args, options)
  onTestFinished(() => void node(join(root, 'bin/plenum.js'), 'down'))
  expect(node(join(root, 'bin/plenum.js'), 'up', '--detach', '--port', '0').status).toBe(0)
  appendFileSync(join(project, 'plenum.yaml'), '  added: { variables: { region: eu } }\n')
  const { stdout, stderr } = node('example.mjs')
  expect(stdout, stderr).toBe('applied: true\nverified: true\n')
})
