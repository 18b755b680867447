/** Tests which Vault `plenum adopt` and `plenum init` choose where Docker is unavailable. */
import { chmodSync, readdirSync } from 'node:fs'
import { expect, it } from 'vitest'
import { COMPOSE_SERVICE_FILE, serviceFileName } from '../../../src/core/runtime/service/names.ts'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import { filesOf, plenumIn, project, SMALL, useProjects, YES } from '../../support/adopt.helper.ts'

useProjects()

it('falls back to the embedded server, and says why', async () => {
  const { notes, files } = await adopt(project(SMALL), { ...YES, dryRun: true })
  expect(notes[0]?.text).toMatch(/embedded server.*Docker/)
  expect(JSON.stringify(files)).not.toContain('openbao')
})

it('does not run a `docker` from the repository', async () => {
  const folder = project({ ...SMALL, 'bin/docker': '#!/bin/sh\n: >"$0.ran"\n' })
  chmodSync(`${folder}/bin/docker`, 0o700)
  const processEnv = { ...process.env, PATH: `${folder}/bin:${process.env['PATH']}` }
  await adopt(folder, { ...YES, processEnv, dryRun: true })
  expect(readdirSync(`${folder}/bin`)).toEqual(['docker'])
})

it.each([
  ['adopt --vault service', 1],
  ['init --vault service', 1],
  ['adopt --vault service --listen 172.17.0.1:8200', 2],
  ['adopt --listen 8200', 2],
  ['adopt --listen 127.0.0.1:65536', 2],
  ['adopt --listen 127.0.0.256:8200', 2],
])('changes nothing for `%s`', async (line, status) => {
  const folder = project(SMALL)
  expect(await plenumIn(folder, ...line.split(' '), '--yes')).toMatchObject({ status })
  expect([filesOf(folder), readdirSync(folder).includes('.plenum')]).toEqual([SMALL, false])
})

it.each(
  [serviceFileName('dev'), `compose/${COMPOSE_SERVICE_FILE}`].flatMap((name) => [
    [name, true],
    [name, false],
  ]),
)('reports nothing about the Vault service (%s exists: %s)', async (name, exists) => {
  const file = `.plenum/${name}`
  const folder = project({
    ...SMALL,
    'compose.yaml': `${SMALL['compose.yaml']}  openbao:\n    extends: { file: "./${file}", service: openbao }\n`,
    ...(exists && { [file]: 'services:\n  openbao: { image: openbao/openbao, user: "0:0" }\n' }),
  })
  for (const line of ['doctor --no-tools', 'import folder . --dry-run'])
    expect((await plenumIn(folder, ...line.split(' '))).text).toMatch(/^(?![^]*(?:openbao|extends))[^]*_token/i)
})
