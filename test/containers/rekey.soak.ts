/** The drill "a rekey, then total loss", by the manual, on hosts with systemd. The tests must run in order. */
import { afterAll, expect, it } from 'vitest'
import { blocksIn, commandsIn, follow, pagePart } from './guide.helper.ts'
import { type Host, newSite } from './hosts.helper.ts'
import { expectTaskToConnect, firstLogin, prepareHub, RENEWAL, statusOn } from './production.helper.ts'

const PAGE = 'operate/single-server.md'
const GUIDE = blocksIn(pagePart(PAGE, { to: '## Maintain the server' }))
const REKEY = commandsIn(blocksIn(pagePart('operate/backup.md', { from: '## Replace the key shares' })))
const RESTORE = commandsIn(blocksIn(pagePart(PAGE, { from: '### Recover from the loss of the server' })))
const PATIENT = { timeout: 240_000, interval: 3000 }

const site = newSite()
let [laptop, server, airflow, database]: Host[] = []
let typed = 0
afterAll(site.remove)

const again = (pattern: RegExp): string[] => commandsIn(GUIDE).filter((command) => pattern.test(command))

async function expectGreen(): Promise<void> {
  await expect.poll(() => statusOn(laptop), PATIENT).toEqual({ status: 0, text: expect.any(String) })
}

function type(commands: readonly string[]): Promise<string> {
  typed += commands.length
  return follow(laptop, [{ language: 'sh', text: commands.join('\n') }])
}

it('sets up production', async () => {
  const hosts = await site.start({ laptop: ['operator'], vault: ['openbao'], airflow: ['airflow'], db: ['postgres'] })
  ;[laptop, server, airflow, database] = hosts
  await prepareHub(laptop, database, { every: '90d' })
  expect(await follow(laptop, GUIDE, { answer: firstLogin })).not.toContain('canary')
  await expectGreen()
})

it('takes a backup after a rekey, and unseals itself after a reboot', async () => {
  const backups = async () => (await server.run('ls /var/backups/plenum')).stdout
  const before = await backups()
  await type(REKEY)
  await expectGreen()
  expect(await backups()).not.toBe(before)
  await server.reboot()
  await expectGreen()
})

it('restores on new machines from the repository, the backups and the keys', async () => {
  await laptop.run('scp -qr root@vault.example.com:/var/backups/plenum ~/backups')
  const kept = 'plenum.key backups hub/plenum.yaml hub/.env hub/.git hub/.gitignore hub/cluster/prod'
  const { stdout: stdin } = await laptop.run(`tar --create --directory ~ ${kept} | base64`)
  await Promise.all([laptop.delete(), server.delete()])
  ;[laptop, server] = await site.start({ laptop: ['operator'], vault: ['openbao'] })
  await laptop.run('base64 --decode | tar --extract --directory ~', { stdin })
  const [install, restore, ...rest] = RESTORE
  // The new laptop has no login with which to test the rotated entry.
  expect(await type([install, `! ${restore}`])).toMatch(/unfinished|not finished/)
  await type([...rest, restore, ...again(/monitor invite/)])
})

it('is green once Airflow has read again, with the settings that it had', async () => {
  await airflow.run(`systemctl start ${RENEWAL}.service`)
  await expectGreen()
  expect((await laptop.run('find ~ -name secret_id')).stdout).toBe('')
})

it('runs a task that opens the database', async () => {
  await expectTaskToConnect(airflow)
  process.stderr.write(`The drill took ${typed} commands, ${REKEY.length} of them for the rekey.\n`)
})
