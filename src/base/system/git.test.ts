/** Each safeguard is tested on a real repository, in which unguarded git would run the planted program. */
import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, existsSync, mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { git } from './git.ts'

function repository() {
  const home = mkdtempSync(join(tmpdir(), 'plenum-git-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  const [cwd, program, mark] = ['project', 'program', 'ran'].map((name) => join(home, name))
  const env = { PATH: process.env['PATH'], HOME: home, GIT_CONFIG_NOSYSTEM: '1' }
  const plain = (...args) => execFileSync('git', args, { cwd, env, encoding: 'utf8', stdio: 'pipe' }).trim()
  const script = `#!/bin/sh\ntouch ${mark}\nexit 1\n`
  writeFileSync(program, script, { mode: 0o700 })
  writeFileSync(join(home, '.gitconfig'), '[user]\nname = Test\nemail = test@example.com\n')
  const create = (folder) => {
    mkdirSync(join(cwd, folder))
    writeFileSync(join(cwd, folder, 'file'), 'text\n')
    for (const args of ['init -q', 'add file', 'commit -qm first']) plain('-C', folder, ...args.split(' '))
    // Change the timestamp, so that Git must read the file again to see that it is unchanged.
    utimesSync(join(cwd, folder, 'file'), 1, 1)
  }
  create('')
  const write = (path, text) => writeFileSync(join(cwd, path), text, { mode: 0o700 })
  const expectGuarded = (command, ...args) => {
    const result = git(command, args, { cwd, env })
    expect(existsSync(mark), 'the program ran').toBe(false)
    spawnSync('git', [command, ...args], { cwd, env })
    expect(existsSync(mark), 'plain git runs the program').toBe(true)
    return result
  }
  return { cwd, env, program, script, mark, plain, create, write, expectGuarded }
}

it('returns the output on success, and only the status otherwise', () => {
  const { cwd, env } = repository()
  expect(git('cat-file', ['blob', 'HEAD:file'], { cwd, env })).toEqual({ status: 0, stdout: Buffer.from('text\n') })
  expect(git('ls-files', ['--error-unmatch', 'file', 'other'], { cwd, env })).toEqual({ status: 1 })
})

it('does not run a git binary from the repository or from a relative PATH entry', () => {
  const { cwd, env, script, mark, write } = repository()
  write('git', script)
  expect(git('ls-files', [], { cwd, env: { PATH: `.:${cwd}` } })).toEqual({
    status: null,
    error: 'git was not found on PATH',
  })
  expect(git('ls-files', [], { cwd, env: { ...env, PATH: `.:${cwd}:${env.PATH}` } }).status).toBe(0)
  expect(existsSync(mark)).toBe(false)
})

it.each([['status'], ['ls-files'], ['check-ignore', 'file']])('%s runs no file system monitor', (...words) => {
  const { plain, program, expectGuarded } = repository()
  plain('config', 'core.fsmonitor', program)
  expect(expectGuarded(...words).status).not.toBeNull()
})

it('runs no hook', () => {
  const { script, write, expectGuarded } = repository()
  write('.git/hooks/post-index-change', script)
  expect(expectGuarded('status').status).toBe(0)
})

it.each([
  ['x', 'clean'],
  ['x', 'process'],
  ['Dotted.Name', 'clean'],
  ['', 'clean'],
])('runs no filter configured in the repository: "%s" %s', (name, kind) => {
  const { plain, program, write, expectGuarded } = repository()
  write('.gitattributes', `file filter=${name}\n`)
  write('.git/included', `[filter "${name}"]\n${kind} = ${program}\nrequired = true\n`)
  plain('config', 'include.path', 'included')
  expect(expectGuarded('status', '--porcelain', '-uno')).toEqual({ status: 0, stdout: Buffer.alloc(0) })
})

it("runs no filter from a work tree's own configuration", () => {
  const { plain, program, write, expectGuarded } = repository()
  write('.gitattributes', 'file filter=x\n')
  plain('config', 'extensions.worktreeConfig', 'true')
  plain('config', '--worktree', 'filter.x.clean', program)
  expect(expectGuarded('status').status).toBe(0)
})

it.each(['a=b', '\xFF'])('refuses a repository whose filter %j cannot be disabled', (name) => {
  const { cwd, program, write, expectGuarded } = repository()
  write('.gitattributes', Buffer.from(`file filter=${name}\n`, 'latin1'))
  appendFileSync(join(cwd, '.git/config'), `[filter "${name}"]\nclean = ${program}\n`, 'latin1')
  expect(expectGuarded('status')).toEqual({ status: null, error: "cannot disable the repository's filters" })
})

it('runs no filter configured in a submodule', () => {
  const { plain, program, create, write, expectGuarded } = repository()
  create('sub')
  plain('add', 'sub')
  write('sub/.gitattributes', 'file filter=x\n')
  plain('-C', 'sub', 'config', 'filter.x.clean', program)
  expect(expectGuarded('status').status).toBe(0)
})

it("applies the user's own filters, without the repository's LFS extensions", () => {
  const { cwd, env, mark, plain, write } = repository()
  write('.gitattributes', 'file filter=lfs\n')
  plain('config', '--global', 'filter.lfs.clean', `test -z "$(git config lfs.extension.x.clean)" && touch ${mark}; cat`)
  plain('config', 'lfs.extension.x.clean', 'program')
  expect(git('status', [], { cwd, env }).status).toBe(0)
  expect(existsSync(mark)).toBe(true)
})

it('runs no signature verifier', () => {
  const { plain, program, write, expectGuarded } = repository()
  const signature = 'gpgsig -----BEGIN PGP SIGNATURE-----\n -----END PGP SIGNATURE-----'
  write('signed', `${plain('cat-file', 'commit', 'HEAD').replace('\n\n', `\n${signature}\n\n`)}\n`)
  const commit = plain('hash-object', '-w', '-t', 'commit', 'signed')
  plain('config', 'log.showSignature', 'true')
  plain('config', 'gpg.program', program)
  expect(expectGuarded('log', '--format=%H', commit).stdout?.toString()).toBe(`${commit}\n`)
})

it('starts no transport to fetch a missing object', () => {
  const { cwd, plain, program, expectGuarded } = repository()
  plain('remote', 'add', 'origin', cwd)
  plain('config', 'remote.origin.promisor', 'true')
  plain('config', 'remote.origin.uploadpack', program)
  expect(expectGuarded('cat-file', 'blob', '1'.repeat(40)).stdout).toBeUndefined()
})

it('contacts a remote only with allowRemotes', () => {
  const { cwd, env, plain } = repository()
  plain('remote', 'add', 'origin', cwd)
  expect(git('ls-remote', ['origin'], { cwd, env }).status).toBe(128)
  expect(git('ls-remote', ['origin'], { cwd, env, allowRemotes: true }).status).toBe(0)
})
