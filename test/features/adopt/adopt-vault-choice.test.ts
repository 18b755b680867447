/** Tests that the Vault follows from where Airflow runs. */
import { chmodSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { parse } from 'yaml'
import { COMPOSE_SERVICE_FILE } from '../../../src/core/runtime/service/names.ts'
import { adopt } from '../../../src/features/adopt/adopt.ts'
import { filesOf, plenumIn, project, SMALL, useProjects, work, YES } from '../../support/adopt.helper.ts'
import { pathWithoutEngine } from '../../support/docker/docker.helper.ts'
import { runPlenum } from '../../support/plenum.helper.ts'

useProjects()

const CREATING = ['adopt --yes', 'init --yes', 'import folder . --yes']
const hubOf = (folder: string) => parse(filesOf(folder)['plenum.yaml'])
const withoutDocker = (cwd: string, line: string) =>
  runPlenum(line.split(' '), { cwd, env: { HOME: work, PATH: pathWithoutEngine() } })

it.each(CREATING)('`%s` gives a Compose project the service', async (line) => {
  const folder = project(SMALL)
  expect(await plenumIn(folder, ...line.split(' '))).toMatchObject({ status: 0 })
  expect(hubOf(folder)).toMatchObject({ airflow: { compose: true }, environments: { dev: { vault: 'service' } } })
})

it.each(CREATING)('`%s` tells a Compose project to start Docker, and changes nothing', async (line) => {
  const folder = project(SMALL)
  expect(await withoutDocker(folder, line)).toMatchObject({
    status: 1,
    stderr: expect.stringMatching(/Docker is not running[^]*start Docker/),
  })
  expect([filesOf(folder), readdirSync(folder).includes('.plenum')]).toEqual([SMALL, false])
})

it('`up` tells a clone to start Docker, and changes nothing', async () => {
  const first = project(SMALL)
  await adopt(first, YES)
  const clone = project(filesOf(first))
  expect(await withoutDocker(clone, 'up')).toMatchObject({ status: 1, stderr: expect.stringContaining('start Docker') })
  expect([filesOf(clone), readdirSync(clone).includes('.plenum')]).toEqual([filesOf(first), false])
})

it('needs no Docker without containers, and moves the values when the project gets some', async () => {
  const folder = project({ '.env': SMALL['.env'] })
  expect(await withoutDocker(folder, 'import env-file .env --yes')).toMatchObject({ status: 0 })
  expect(hubOf(folder).environments.dev.vault).toBe('embedded')
  expect(await plenumIn(folder, 'airflow', 'config', 'compose')).toMatchObject({ status: 2 })

  writeFileSync(join(folder, 'compose.yaml'), SMALL['compose.yaml'])
  const before = filesOf(folder)
  expect((await plenumIn(folder, 'adopt', '--yes')).text).toMatch(/`vault: service`.*`plenum upgrade`/)
  expect(filesOf(folder)).toEqual(before)
  writeFileSync(join(folder, 'plenum.yaml'), before['plenum.yaml'].replace('vault: embedded', 'vault: service'))
  expect(await plenumIn(folder, 'upgrade', '--yes')).toMatchObject({ status: 0 })
  expect((await plenumIn(folder, 'show', 'gate_token', '--reveal')).text).toContain('kanary-1')
  expect(await plenumIn(folder, 'adopt', '--yes')).toMatchObject({ status: 0 })
})

it("refuses a service on the host's network instead of choosing another Vault", async () => {
  const files = { ...SMALL, 'compose.yaml': `${SMALL['compose.yaml']}    network_mode: host\n` }
  const folder = project(files)
  expect((await adopt(folder, YES)).left[0]?.text).toContain('network_mode')
  expect(filesOf(folder)).toEqual(files)
})

it('says that Airflow before 2.6.2 cannot wait', async () => {
  const folder = project({ ...SMALL, 'compose.yaml': SMALL['compose.yaml'].replace('3.4.1', '2.5.3') })
  expect((await adopt(folder, { ...YES, dryRun: true })).wouldStop).toBe(true)
  const { remarks } = await adopt(folder, { ...YES, dryRun: true, backend: 'provider' })
  expect(remarks).toContainEqual({ where: 'Airflow', text: expect.stringContaining('2.6.2') })
})

it('does not run a `docker` from the repository', async () => {
  const folder = project({ ...SMALL, 'bin/docker': '#!/bin/sh\n: >"$0.ran"\n' })
  chmodSync(`${folder}/bin/docker`, 0o700)
  const processEnv = { ...process.env, PATH: `${folder}/bin:${process.env['PATH']}` }
  await adopt(folder, { ...YES, processEnv, dryRun: true })
  expect(readdirSync(`${folder}/bin`)).toEqual(['docker'])
})

it.each([true, false])('reports nothing about the Vault service (its file exists: %s)', async (exists) => {
  const file = `.plenum/compose/${COMPOSE_SERVICE_FILE}`
  const folder = project({
    ...SMALL,
    'compose.yaml': `${SMALL['compose.yaml']}  openbao:\n    extends: { file: "./${file}", service: openbao }\n`,
    ...(exists && { [file]: 'services:\n  openbao: { image: openbao/openbao, user: "0:0" }\n' }),
  })
  for (const line of ['doctor --no-tools', 'import folder . --dry-run'])
    expect((await plenumIn(folder, ...line.split(' '))).text).toMatch(/^(?![^]*(?:openbao|extends))[^]*_token/i)
})
