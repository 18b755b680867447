import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { parse } from 'yaml'
import { cronJobFiles } from './cron-job.ts'
import { type Period, PERIODS } from './periods.ts'
import { serviceUnit } from './service.ts'
import { isSchedulable, type Timer, timerFiles } from './timer.ts'

const folder = mkdtempSync(join(tmpdir(), 'plenum 100% timer-'))
afterAll(() => rmSync(folder, { recursive: true }))

const args = ['backup', 'a b', `it's "so"`, '50%', '$(id)', '$HOME', ';', 'no']
const timer: Timer = {
  name: 'plenum-test',
  summary: 'Back the hub up',
  every: 'day',
  program: ['/usr/bin/printf', '%s|'],
  args,
  folder,
  user: 'operator',
  env: { VAULT_CACERT: '/a b/ca.pem' },
}

it('passes every argument through cron and its shell unchanged', () => {
  const entry = timerFiles('cron', timer)['plenum-test'] ?? ''
  const line = /^17 4 \* \* \* operator (.*)$/m.exec(entry)?.[1] ?? ''
  expect(line).not.toMatch(/(?<!\\)%/)
  expect(String(execFileSync('sh', ['-c', line.replaceAll('\\%', '%')]))).toBe(`${args.join('|')}|`)
})

it('prevents systemd from expanding an argument', () => {
  expect(timerFiles('systemd', timer)['plenum-test.service']).toContain(
    `ExecStart=/usr/bin/printf "%%s|" backup "a b" "it's \\"so\\"" "50%%" "$$(id)" "$$HOME" ";" no\n`,
  )
})

it('writes units that systemd accepts, for every period', ({ skip }) => {
  skip(spawnSync('systemd-analyze', ['--version']).status !== 0, 'systemd-analyze is not installed')
  const units = Object.keys(PERIODS).flatMap((every) =>
    Object.entries(timerFiles('systemd', { ...timer, name: `plenum-${every}`, every: every as Period })),
  )
  for (const [name, text] of units) writeFileSync(join(folder, name), text)
  const { status, stderr } = spawnSync('systemd-analyze', ['verify', ...units.map(([name]) => join(folder, name))])
  expect(String(stderr)).not.toContain('plenum-')
  expect(status).toBe(0)
})

it('prevents Kubernetes from expanding arguments or running jobs concurrently', () => {
  const { spec } = parse(cronJobFiles({ ...timer, image: 'plenum:1' })['plenum-test.yaml'] ?? '', { version: '1.1' })
  expect(spec.concurrencyPolicy).toBe('Forbid')
  expect(spec.jobTemplate.spec.template.spec.containers[0].args.slice(4)).toEqual(['$$(id)', '$$HOME', ';', 'no'])
})

it('rejects an argument that would inject another cron entry', () => {
  expect(isSchedulable(timer)).toBe(true)
  expect(isSchedulable({ ...timer, args: ['x\n* * * * * root id'] })).toBe(false)
})

it('gives a service a private /tmp unless it needs a file there, and capabilities only for a low port', () => {
  const service = { ...timer, folder: '/srv/hub', isRoot: false, writable: ['/srv/100% $a'], reads: [], port: 8100 }
  expect(serviceUnit(service)).toContain('\nCapabilityBoundingSet=\nAmbientCapabilities=\nPrivateTmp=yes\n')
  expect(serviceUnit(service).match(/^ReadWritePaths=.*/gm)).toEqual(['ReadWritePaths="/srv/100%% $a"'])
  expect(serviceUnit({ ...service, reads: ['/tmp/audit.log'], port: 443 })).toContain(
    '\nAmbientCapabilities=CAP_NET_BIND_SERVICE\nPrivateTmp=no\n',
  )
})
