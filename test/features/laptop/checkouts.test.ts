/** An adopted project without containers, over its branches and worktrees. */
import { execFileSync } from 'node:child_process'
import { appendFileSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { foldersOf, newPlace, plenum, usePlaces } from '../../support/hub-place.helper.ts'
import { putInWorkTree } from '../../support/stores.helper.ts'

usePlaces()

const HUB = `version: 1
hub: quay
airflow: { version: "3.3", provider: "4.8" }
environments:
  dev: { vault: embedded, airflow_location: { python: auto } }
projects:
  shop:
    variables: { shift: day }
`

async function project(settings = '') {
  const place = newPlace()
  const git = (line: string) =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...line.split(' ')], {
      cwd: place.hub,
    })
  const ok = async (line: string, input = '', hub = place.hub) => {
    const ran = await plenum({ ...place, hub }, line.split(' '), { input, env: { CI: '' } })
    expect(ran.status, ran.stdout + ran.stderr).toBe(0)
    expect(ran.stderr).not.toContain('planted')
    return ran.stdout + ran.stderr
  }
  writeFileSync(join(place.hub, 'plenum.yaml'), HUB + settings)
  await ok('set TILL_KEY --yes', 'planted-till')
  for (const line of ['init -qb main', 'add plenum.yaml', 'commit -qm hub']) git(line)
  onTestFinished(async () => void (await ok('down')))
  return { place, git, ok }
}

it('warns that another branch lists a removed variable, where the printed undo brings it back', async () => {
  const { git, ok } = await project()
  await ok('up --detach --port 0')
  git('switch -qc tidy')
  expect(await ok('remove TILL_KEY --yes')).toMatch(/branch main still declares[^]*restore TILL_KEY 1/)
  for (const command of ['run', 'exec']) expect(await ok(`${command} -- env`)).not.toContain('planted')
  git('commit -qam tidy')
  git('switch -q main')
  await ok('restore TILL_KEY 1 --yes')
  expect(await ok('status')).toContain('no problems')
  expect(await ok('exec -- printenv TILL_KEY')).toContain('planted-till')
  await ok('down')
  expect(await ok('status')).toContain('no problems')
})

it('asks for a restart when the only variable is restored', async () => {
  const { ok } = await project()
  await ok('remove TILL_KEY --yes')
  expect(await ok('restore TILL_KEY 1 --yes')).toContain('running programs do not have TILL_KEY')
})

it('says before a change takes a value from another branch', async () => {
  const { git, ok } = await project()
  git('switch -qc mail')
  await ok('set MAIL_KEY --yes', 'planted-mail')
  expect(await ok('remove shift --dry-run')).toContain('branch main still declares')
  git('commit -qam mail')
  git('switch -q main')
  expect(await ok('set MAIL_KEY --dry-run', 'planted-other')).toContain('another branch may use')
})

it('fills a worktree from the main checkout, and later takes only what is new', async () => {
  const { place, git, ok } = await project()
  const tree = `${place.hub}-tree`
  git(`worktree add -q ${tree}`)
  onTestFinished(async () => void (await ok('down', '', tree)))
  expect(await ok(`up --from ${place.hub} --port 0`, '', tree)).toContain('.env also sets TRADING_KEY')
  expect(await ok('exec -- printenv TILL_KEY', '', tree)).toBe('planted-till\n')
  expect(await ok('set TILL_KEY --yes', 'own', tree)).toContain('this worktree has its own store')
  expect(await ok('set MAIL_KEY --yes', 'planted-mail')).not.toContain('worktree')
  git('commit -qam mail')
  git(`-C ${tree} merge -q main`)
  expect(await ok(`up --from ${place.hub}`, '', tree)).toContain('already has for TILL_KEY, although they differ')
  expect(await ok('exec -- printenv TILL_KEY MAIL_KEY', '', tree)).toBe('own\nplanted-mail\n')
})

it('leads a worktree with its own values to a store that was named later', async () => {
  const { place, git, ok } = await project()
  const tree = `${place.hub}-tree`
  git(`worktree add -qb mail ${tree}`)
  onTestFinished(async () => void (await ok('down', '', tree)))
  await ok(`up --from ${place.hub} --port 0`, '', tree)
  await ok('set MAIL_KEY --yes', 'planted-mail', tree)
  for (const folder of [place.hub, tree]) await ok('down', '', folder)
  for (const folder of [place.hub, tree]) putInWorkTree(folder, foldersOf(place))
  const file = join(place.hub, 'plenum.yaml')
  writeFileSync(file, readFileSync(file, 'utf8').replace(/^hub: .*\n/m, '$&store: quay\n'))
  await ok('apply --yes')
  for (const line of [`-C ${tree} commit -qam mail`, 'commit -qam store', `-C ${tree} merge -q --no-edit main`])
    git(line)
  const refused = await plenum({ ...place, hub: tree }, ['apply', '--yes'])
  const [, copy] = /store-unmoved[^]*`plenum (up --from .*)` there/.exec(refused.stderr)
  git('merge -q mail')
  await ok(`${copy} --port 0`)
  await ok('down', '', tree)
  renameSync(join(tree, '.plenum'), `${tree}-old`)
  await ok('up --trust --detach', '', tree)
  expect(await ok('exec -- printenv MAIL_KEY', '', tree)).toBe('planted-mail\n')
  expect(await ok('status', '', tree)).toContain('no problems')
})

it('shares a named store only with the checkout that may use it', async () => {
  const { place, git, ok } = await project('store: quay\n')
  const tree = `${place.hub}-tree`
  git(`worktree add -q ${tree}`)
  expect((await plenum({ ...place, hub: tree }, ['up', '--from', '.', '--port', '0'])).stderr).toContain(
    'store-untrusted',
  )
  expect(await ok(`up --from ${place.hub} --port 0`, '', tree)).not.toContain('kept the values')
  expect(await ok('exec -- printenv TILL_KEY', '', tree)).toBe('planted-till\n')
})

it('follows a shared server that a worktree moved to another port', async () => {
  const { place, git, ok } = await project('store: quay\n')
  const tree = `${place.hub}-tree`
  await ok('run -- true')
  git(`worktree add -q ${tree}`)
  await ok(`up --from ${place.hub} --port 0`, '', tree)
  expect(await ok('status')).toContain('no problems')
  for (const hub of [place.hub, tree]) expect(await ok('exec -- printenv TILL_KEY', '', hub)).toBe('planted-till\n')
})

it("neither promotes another branch's variable, nor removes it from the target", async () => {
  const { place, git, ok } = await project()
  const file = join(place.hub, 'plenum.yaml')
  writeFileSync(file, readFileSync(file, 'utf8').replace('projects:', '  stage: { vault: embedded }\nprojects:'))
  for (const line of ['commit -qam stage', 'switch -qc mail']) git(line)
  await ok('set MAIL_KEY --yes', 'planted-mail')
  for (const line of ['commit -qam mail', 'switch -q main']) git(line)
  const promote = 'promote --from dev --to stage --yes --share-secrets'
  await ok(promote)
  git('switch -q mail')
  expect(await ok('list --problems -e stage')).toMatch(/MAIL_KEY .*missing in Vault/)
  await ok(promote)
  await ok('set MAIL_KEY --yes', 'planted-later')
  git('switch -q main')
  await ok('set TILL_KEY --yes', 'planted-next')
  await ok(promote)
  git('switch -q mail')
  expect(await ok('export dotenv -e stage')).toContain("TILL_KEY='planted-next'\nMAIL_KEY='planted-mail'")
  await ok(`${promote} MAIL_KEY`)
  expect(await ok('export dotenv -e stage')).toContain("TILL_KEY='planted-next'\nMAIL_KEY='planted-later'")
})

it('says that an edit of .env has no effect', async () => {
  const { place, ok } = await project()
  writeFileSync(join(place.hub, '.env'), 'TILL_KEY=planted-new\n')
  for (const line of ['run -- true', 'status'])
    expect(await ok(line)).toMatch(/TILL_KEY in .*\.env differs.*\n.*`plenum set TILL_KEY`/)
  await ok('set TILL_KEY --yes', 'planted-new')
  expect(await ok('status')).toContain('no problems')
})

it('names a merge conflict once', async () => {
  const place = newPlace()
  appendFileSync(join(place.hub, 'plenum.yaml'), `${'<'.repeat(7)} HEAD\na: 1\n=======\na: 2\n${'>'.repeat(7)} other\n`)
  expect((await plenum(place, ['list'])).stderr.match(/^plenum: .*/gm)).toEqual([
    expect.stringContaining('merge conflict'),
  ])
})
