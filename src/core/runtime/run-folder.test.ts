import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { prepareRunFolder, runFolder } from './run-folder.ts'

function hubWith(files: Record<string, string>): string {
  const hub = mkdtempSync(join(tmpdir(), 'plenum-run-'))
  onTestFinished(() => rmSync(hub, { recursive: true }))
  for (const [name, text] of Object.entries(files)) writeFileSync(join(hub, name), text)
  return hub
}

const prepare = (hub: string) => prepareRunFolder(runFolder(hub, 'dev', 'dev'))

it.each([
  [{ Dockerfile: '' }, '.dockerignore', '.plenum\n'],
  [{ '.dockerignore': 'logs' }, '.dockerignore', 'logs\n.plenum\n'],
  [{ '.dockerignore': 'logs\r\n' }, '.dockerignore', 'logs\r\n.plenum\r\n'],
  [{ '.dockerignore': '**/.plenum/\n' }, '.dockerignore', '**/.plenum/\n'],
  [{ 'Dockerfile.dockerignore': '' }, 'Dockerfile.dockerignore', '.plenum\n'],
])('excludes a new run folder from images built from %j', (files, name, text) => {
  const hub = hubWith(files)
  prepare(hub)
  expect(readFileSync(join(hub, name), 'utf8')).toBe(text)
})

it('writes no ignore file if no image is built or the run folder already exists', () => {
  const hub = hubWith({})
  prepare(hub)
  writeFileSync(join(hub, 'Dockerfile'), '')
  prepare(hub)
  expect(existsSync(join(hub, '.dockerignore'))).toBe(false)
})

it('does not write through a symlink', () => {
  const [hub, outside] = [hubWith({}), hubWith({ shared: 'logs\n' })]
  symlinkSync(join(outside, 'shared'), join(hub, '.dockerignore'))
  prepare(hub)
  expect(readFileSync(join(outside, 'shared'), 'utf8')).toBe('logs\n')
})
