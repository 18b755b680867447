/** Tests the errors and warnings that `plenum ci` reports before a pipeline runs. No Vault is needed. */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { newPlace, type Place, plenum, usePlaces } from '../../support/hub-place.helper.ts'
import { previewIn } from '../../support/dry-run.helper.ts'

usePlaces()

const LOCK = { packages: { 'node_modules/plenum': { resolved: 'file:vendor/plenum-0.1.0.tgz' } } }
const COMMIT = 'git add -A; git -c user.name=a -c user.email=a@example.com commit -qm a'

function sh({ hub }: Place, script: string): void {
  execFileSync('sh', ['-ec', script], { cwd: hub })
}

function declare({ hub }: Place, references: readonly object[], teams = 'together'): void {
  const variables = references.map((one, index) => `      v${index}: ${JSON.stringify(one)}\n`).join('')
  writeFileSync(
    join(hub, 'plenum.yaml'),
    `version: 1
hub: quay
teams: ${teams}
airflow: { version: "3.3", provider: "4.8" }
environments:
  prod:
    vault:
      address: https://127.0.0.1:1
projects:
  cranes:
    variables:
      zone: eu
${variables}`,
  )
}

function repository(references: readonly object[], teams?: string): Place {
  const place = newPlace()
  declare(place, references, teams)
  writeFileSync(join(place.hub, 'package-lock.json'), JSON.stringify(LOCK))
  sh(place, `git init -q; echo 'private*' > .gitignore; echo a > private.pem; echo a > public.pem; ${COMMIT}`)
  return place
}

const named = (...names: string[]) => names.map((env) => ({ env }))
const generate = (place: Place, system: string, env: Record<string, string> = {}) =>
  plenum(place, ['ci', system, '-e', 'prod', '--repository', 'acme/hub'], { env })

it.each([
  ['github', /^would write plenum.yaml\nwould write .github\/workflows\/\S+\n$/],
  ['gitlab', /^would write plenum.yaml\n.*\nwould write .gitlab-ci.yml\n$/],
])('lists the files for %s in a dry run, and replaces none', async (system, files) => {
  const place = repository([])
  const args = ['ci', system, '-e', 'prod', '--repository', 'acme/hub', '--dry-run']
  expect(await previewIn(place.hub, () => plenum(place, args))).toMatch(files)
  await generate(place, system)
  expect(await previewIn(place.hub, () => plenum(place, [...args, '--branch', 'next']))).toContain('.before\n')
})

describe('GitHub', () => {
  it.each([
    [['DB_KEY', 'db_key'], 'DB_KEY and db_key would map to the same secret'],
    [['GITHUB_KEY', 'PLENUM_GITHUB_KEY'], 'GITHUB_KEY and PLENUM_GITHUB_KEY would map to the same secret'],
    [['1ST'], 'letters, digits and _'],
    [['A }}${{ secrets.B'], 'letters, digits and _'],
  ])('writes no workflow for %j', async (names, message) => {
    const place = repository(named(...names))
    expect(await generate(place, 'github')).toMatchObject({ stdout: '', stderr: expect.stringContaining(message) })
    expect(existsSync(join(place.hub, '.github'))).toBe(false)
  })

  it.each([100, 101])('warns about more than 100 secrets, and about an oversized secret (%i)', async (count) => {
    const place = repository(named(...Array.from({ length: count }, (_, index) => `KEY_${index}`)))
    const { status, stderr } = await generate(place, 'github', { KEY_7: 'canary'.repeat(9000), KEY_8: 'a$' })
    expect(status).toBe(0)
    expect(stderr.match(/^warning: .*/gm)).toEqual([
      ...(count > 100 ? [expect.stringContaining('needs 101 secrets')] : []),
      expect.stringContaining("KEY_7: the value exceeds GitHub's 48 KB"),
    ])
    expect(stderr).not.toContain('canary')
  })
})

describe('GitLab', () => {
  it('lists the values that GitLab cannot mask or would expand', async () => {
    const env = {
      FINE: 'canary#!',
      SHORT: 'canary7',
      LINES: 'canary\ncanary',
      SPACE: 'canary 12',
      PRICE: 'canary$HOME',
    }
    const { status, stderr } = await generate(repository(named(...Object.keys(env), 'fine')), 'gitlab', env)
    expect(status).toBe(0)
    expect(stderr.match(/^warning: .*/gm)).toEqual([
      expect.stringContaining(' LINES, SHORT, SPACE: GitLab cannot mask'),
      expect.stringContaining(' PRICE: GitLab alters values'),
    ])
    expect(stderr).not.toContain('canary')
  })

  it('warns that an included file can act as the pipeline, and the apply job inherits no variables', async () => {
    const place = repository([], 'apart')
    expect((await generate(place, 'gitlab')).stderr).toContain('any file included by .gitlab-ci.yml')
    expect(parse(readFileSync(join(place.hub, '.gitlab/plenum-quay-prod.yml'), 'utf8'))).toMatchObject({
      'plenum-quay-prod:apply': { inherit: { variables: false } },
    })
  })
})

describe('a file reference in `ci plan`', () => {
  const plan = (place: Place) => plenum(place, ['ci', 'plan', '-e', 'prod', '--base', 'HEAD', '--offline'])
  const refusal = (file: string) => ({ status: 1, stderr: expect.stringMatching(`^plenum: .*${file}.*pipeline-file`) })

  it.each([
    ['ignored', 'private.pem', ':'],
    ['ignored, in a fresh clone', 'private.pem', 'rm private.pem'],
    ['not added', 'new.pem', 'echo a > new.pem'],
    ['outside the repository', '../outside.pem', 'echo a > ../outside.pem'],
    ['a committed link to an ignored file', 'link.pem', 'ln -s private.pem link.pem; git add link.pem'],
    ['an ignored link to a committed file', 'private-link.pem', 'ln -s public.pem private-link.pem'],
  ])('fails if the reference is new and the file is %s', async (_, file, script) => {
    const place = repository([])
    sh(place, script)
    declare(place, [{ file }])
    expect(await plan(place)).toMatchObject(refusal(file))
  })

  it('passes for a committed file, and fails once the branch removes it', async () => {
    const place = repository([{ file: 'public.pem' }])
    expect(await plan(place)).toMatchObject({ status: 0, stderr: '' })
    sh(place, 'git rm -q --cached public.pem')
    expect(await plan(place)).toMatchObject(refusal('public.pem'))
  })

  it('only warns if the file is already missing from the target branch', async () => {
    const place = repository([{ file: 'private.pem' }])
    const warning = { status: 0, stderr: expect.stringMatching(/^warning: .*private\.pem.*pipeline-file/) }
    expect(await plan(place)).toMatchObject(warning)
    expect(await generate(place, 'github')).toMatchObject(warning)
  })

  it('passes if the pipeline definition mentions the file', async () => {
    const place = repository([])
    await generate(place, 'github')
    declare(place, [{ file: 'private.pem' }])
    sh(place, 'echo "# The runner writes ./private.pem" >> .github/workflows/plenum-quay-prod.yml')
    expect(await plan(place)).toMatchObject({ status: 0, stderr: '' })
  })
})

it('reports no drift offline for an entry that only Vault knows', async () => {
  const place = repository([{ external: true }])
  declare(place, named('GATE'))
  const { stdout } = await plenum(place, ['ci', 'plan', '-e', 'prod', '--base', 'HEAD', '--offline'])
  expect(stdout).toMatch(/1 not compared: .*v0/)
  expect(stdout).not.toContain('drifted')
})

it.each([
  ['github', '.github/workflows'],
  ['gitlab', '.gitlab'],
])('sends only the apply job of %s to a joined runner, which needs no secret', async (system, folder) => {
  const place = repository([])
  const { stderr } = await plenum(place, ['ci', system, '-e', 'prod', '--runner', 'own'])
  expect(stderr).toContain('plenum credentials invite ci -e prod --host')
  const text = readFileSync(join(place.hub, folder, 'plenum-quay-prod.yml'), 'utf8')
  expect(text.split('apply:').map((part) => part.includes('- own\n'))).toEqual([false, true])
  expect(text).toContain('ci apply -e prod --approle')
  expect(text + stderr).not.toContain('PLENUM_SECRET_ID')
})
