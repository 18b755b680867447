/** The drill "a rekey, then total loss", by the manual, on hosts with systemd. The tests must run in order. */
import { afterAll, expect, it } from 'vitest'
import { agree, blocksIn, commandsIn, follow, pagePart } from './guide.helper.ts'
import { type Host, newSite } from './hosts.helper.ts'
import { firstLogin, prepareHub, statusOn } from './production.helper.ts'

const PAGE = 'operate/single-server.md'
const GUIDE = blocksIn(pagePart(PAGE, { to: '## Maintain the server' }))
const REKEY = commandsIn(blocksIn(pagePart('operate/backup.md', { from: '## Replace the key shares' })))
const RESTORE = commandsIn(blocksIn(pagePart(PAGE, { from: '### Recover from the loss of the server' })))
const PATIENT = { timeout: 240_000, interval: 3000 }
const DAG = `from airflow.sdk import dag, task

@dag
def drill():
    @task
    def query():
        from airflow.providers.postgres.hooks.postgres import PostgresHook
        print("opened as", PostgresHook("shop_db").get_first("SELECT current_user")[0])
    query()

drill()
`

const site = newSite()
let [laptop, server, airflow, database]: Host[] = []
let typed = 0
afterAll(site.remove)

const again = (pattern: RegExp): string[] => commandsIn(GUIDE).filter((command) => pattern.test(command))
const red = (text: string) => ({ status: 1, text: expect.stringContaining(text) })

async function expectGreen(): Promise<void> {
  await expect.poll(() => statusOn(laptop), PATIENT).toEqual({ status: 0, text: expect.any(String) })
}

function type(commands: readonly string[]): Promise<string> {
  typed += commands.length
  return follow(laptop, [{ language: 'sh', text: commands.join('\n') }])
}

it('sets up production', async () => {
  const hosts = await site.start({ laptop: ['operator'], vault: [], airflow: ['airflow'], db: ['postgres'] })
  ;[laptop, server, airflow, database] = hosts
  await prepareHub(laptop, database, { every: '90d' })
  expect(await follow(laptop, GUIDE, { answer: firstLogin })).not.toContain('canary')
  await expectGreen()
})

it('is red after a rekey until the server can unseal itself again', async () => {
  await laptop.run('mkdir ~/outdated; cp -r cluster/prod/keys ~/outdated')
  expect(await type(REKEY.slice(0, 1))).toContain('--auto-unseal')
  expect(await statusOn(laptop)).toEqual(red('host vault.example.com has outdated key shares'))
  await type(REKEY.slice(1))
  await expectGreen()
  await server.reboot()
  await expectGreen()
})

it('restores on new machines from the repository, the backups and the keys', async () => {
  await laptop.run('scp -qr root@vault.example.com:/var/backups/plenum ~/backups')
  const kept = 'plenum.key backups outdated hub/plenum.yaml hub/.env hub/.git hub/.gitignore hub/cluster/prod/keys'
  const { stdout: stdin } = await laptop.run(`tar --create --directory ~ ${kept} | base64`)
  await Promise.all([laptop.delete(), server.delete()])
  ;[laptop, server] = await site.start({ laptop: ['operator'], vault: [] })
  await laptop.run('base64 --decode | tar --extract --directory ~', { stdin })
  await type(again(/server install|^scp/))

  const [restore, ...rest] = RESTORE
  const outdated = await laptop.type(`! ${restore} --shares ~/outdated/keys/share-1.age`, agree)
  expect(outdated).toMatch(/before\s+or\s+after\s+a\s+rekey/)
  // The new laptop has no login with which to test the rotated entry.
  expect(await type([`! ${restore}`])).toMatch(/unfinished|not finished/)
  await type([...rest, restore, ...again(/monitor invite/)])
})

it("is red until Airflow reads again, also in a teammate's clone", async () => {
  const unread = red('has not read from Vault since the restore')
  expect(await statusOn(laptop)).toEqual(unread)
  await laptop.type('mkdir ~/clone; cp plenum.yaml ca.pem ~/clone; cd ~/clone; plenum login --admin -e prod', agree)
  expect(await statusOn(laptop, '--hub ~/clone')).toEqual(unread)
  await type(again(/credentials invite|restart airflow/))
  await expectGreen()
  await type(again(/plenum status/))
  expect((await laptop.run('find ~ -name secret_id')).stdout).toBe('')
})

it('runs a task that opens the database', async () => {
  await airflow.run('mkdir -p airflow/dags; cat >airflow/dags/drill.py', { user: 'airflow', stdin: DAG })
  const { status, stdout, stderr } = await airflow.asAirflow('airflow dags test drill')
  expect([status, stdout + stderr]).toEqual([0, expect.stringMatching(/opened as etl_[ab]/)])
  process.stderr.write(`The drill took ${typed} commands, ${REKEY.length} of them for the rekey.\n`)
})
