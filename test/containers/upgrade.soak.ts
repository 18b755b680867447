/**
 * Installs an earlier commit by its own single-server guide, with Airflow on the same host, and then upgrades it.
 * `npm run soak -- upgrade` builds that commit. The tests must run in order.
 */
import { afterAll, beforeAll, expect, it } from 'vitest'
import { root } from '../../scripts/setup.mjs'
import { ADMIN_PASSWORD, agree, blocksIn, declare, pagePart } from './guide.helper.ts'
import { type Answer, type Host, newSite } from './hosts.helper.ts'

const EARLIER = process.env['PLENUM_TEST_EARLIER'] ?? ''
const PATIENT = { timeout: 120_000, interval: 2000 }
const VAULT = 'export VAULT_ADDR=https://127.0.0.1:8200 VAULT_CACERT=/etc/plenum/server.pem'
const BACKUP = 'plenum-backup-my-hub-prod'
const MONITOR = 'plenum-monitor-my-hub-prod'
const PROVE = /^plenum backup .*--prove/m

const site = newSite()
let host: Host
let [shares, rootToken, typedShares] = [[] as string[], '', 0]
let before: { airflow: string; units: string }

beforeAll(async () => {
  ;[host] = await site.start({ vault: ['operator', 'vault', 'airflow'] })
  host.installPlenum(EARLIER)
})
afterAll(site.remove)

const answer: Answer = (shown) => {
  if (shown.endsWith('Token (will be hidden): ')) return `${rootToken}\r`
  if (/Password(?: \(will be hidden\))?: $/.test(shown)) return `${ADMIN_PASSWORD}\r`
  if (/Unseal Key \(will be hidden\): $|◆.*share.*\n.*$/i.test(shown)) return `${shares[typedShares++ % 2]}\r`
  return agree(shown)
}

const textsIn = (file: string, from: string, to?: string): string[] =>
  blocksIn(pagePart(file, { from, to }, EARLIER)).flatMap(({ language, text }) => (language === 'text' ? [] : text))
const section = (heading: string) => textsIn('operate/single-server.md', `## ${heading}`)
const asOperator = (script: string) => host.type(`${VAULT}\n${script}`, answer)
const asRoot = (script: string) => host.type(`cd ~operator/hub\n${VAULT}\n${script}`, answer, 'root')
const output = async (script: string) => (await host.run(script, { user: 'root' })).stdout
const metrics = async () => (await host.attempt('curl --silent http://127.0.0.1:9466/metrics')).stdout
const save = (file: string, text: string) => host.run(`cat >${file}`, { user: 'root', stdin: text })

/** Runs the install command that `--schedule` printed. */
async function installPrinted(shown: string): Promise<void> {
  const [command] = /(?:install|cp) .*systemctl .*/.exec(shown) ?? []
  expect(command, shown).toBeDefined()
  await asRoot(command.replaceAll('sudo ', ''))
}

async function expectLookup(): Promise<void> {
  const { stdout, stderr } = await host.asAirflow('airflow connections get my_team_db --output json')
  expect(stdout, stderr).toContain('canary-database-password')
}

async function observe(): Promise<typeof before> {
  const files = (paths: string) => `find ${paths} -type f -printf '%p %u %m %C@ ' -exec sha256sum {} \\; | sort`
  return {
    airflow: await output(`systemctl show airflow -p MainPID -p InvocationID -p DropInPaths -p ActiveState
      ${files('/etc/airflow /etc/default/airflow /etc/systemd/system/airflow.service /etc/plenum/server.pem')}`),
    units: await output(files(`/etc/systemd/system/{${BACKUP},${MONITOR}}.*`)),
  }
}

async function expectJobsToWork(): Promise<void> {
  const count = async () => Number(await output("find ~operator/backups -name '*.age' | wc -l"))
  const backups = await count()
  await output(`systemctl is-active ${BACKUP}.timer && systemctl start ${BACKUP}.service`)
  expect(await count()).toBe(backups + 1)
  await expect.poll(metrics, PATIENT).toMatch(/^plenum_vault_serving\S* 1$/m)
  await host.run(`systemctl is-active ${MONITOR}`)
}

it('installs the earlier commit by its guide', async () => {
  const [users, certificate, configuration, start] = section('Install the server')
  const [unit] = textsIn('reference/servers.md', '### systemd unit', '### ')
  await asRoot(users.replace(/^npm install .*/, '') + certificate)
  await save('/etc/plenum/server.hcl', configuration)
  // Without `@pkey`, systemd kills Node at its start.
  await save('/etc/systemd/system/plenum.service', unit.replace('=@system-service', '$& @pkey'))
  await asRoot(
    `${start}curl --silent --retry 60 --retry-delay 1 --retry-connrefused "$VAULT_ADDR" --cacert "$VAULT_CACERT"`,
  )

  const [init, unseal] = section('Initialize and unseal the server')
  const keys = await asRoot(init)
  shares = keys.match(/(?<=^Unseal Key \d: )\S+/gm) ?? []
  rootToken = /(?<=^Initial Root Token: )\S+/m.exec(keys)?.[0] ?? ''
  await asRoot(`vault operator unseal\n${unseal}`)

  const [environments, up] = section('Connect the hub')
  await host.run('cat >plenum.yaml', { stdin: environments })
  await host.run('umask 077; echo DB_PASSWORD=canary-database-password >.env')
  const connections = {
    my_team_db: { conn_type: 'postgres', host: 'db.example.com', password: { env: 'DB_PASSWORD' } },
  }
  const airflow = { version: '3.4', provider: '4.8' }
  await declare(host, {
    version: 1,
    hub: 'my-hub',
    env_files: ['.env'],
    airflow,
    projects: { my_team: { connections } },
  })
  await asOperator(up + section('Create personal logins').join(''))
  // That commit's restore test fails, because it opens the server's audit log. So its monitor has an alert.
  await installPrinted(await asOperator(section('Set up backups').join('').replace(PROVE, '! $&')))
  await asOperator(section('Revoke the root token').join(''))

  const [copy, settings] = section('Connect Airflow')
  await save('/etc/default/airflow', settings)
  await asRoot(`${copy}systemctl restart airflow\nusermod -aG plenum operator`)
  const [review, monitor] = section('Set up monitoring')
  await installPrinted(await asOperator(`! ${review}${monitor.replace(/.*--once/, '! $&')}`))

  await expectLookup()
  await expectJobsToWork()
  before = await observe()
  expect(before.airflow).toContain('ActiveState=active')
})

it('upgrades with `plenum server install`, and Airflow notices nothing', async () => {
  host.installPlenum(root)
  const started = () => output('systemctl show plenum -p InvocationID')
  const earlier = await started()
  await asRoot('plenum server install --yes')
  expect(await started()).not.toBe(earlier)
  await asRoot('vault operator unseal\nvault operator unseal')
  await expectLookup()
  expect(await observe()).toEqual(before)
})

it("keeps the earlier timer, the earlier monitor and the operator's login working", async () => {
  await asOperator(`! plenum status -e prod; sed -i 's/^airflow:$/&\\n  backend: provider/' plenum.yaml`)
  await expectJobsToWork()
  await output(`systemctl restart ${MONITOR}`)
  await expect.poll(metrics, PATIENT).toMatch(/^plenum_backup_age_seconds\S* \d/m)
  await asOperator(`vault login -method=userpass username=operator
    ${PROVE.exec(section('Set up backups').join(''))?.[0]}
    plenum apply -e prod --yes
    plenum monitor -e prod --audit-log /var/log/plenum --once
    plenum status -e prod`)
  await expectLookup()
  expect(await observe()).toEqual(before)
})

it('starts everything after a reboot', async () => {
  await host.reboot()
  await expect.poll(async () => (await host.attempt(`${VAULT}; vault status`)).status, PATIENT).toBe(2)
  await asRoot('vault operator unseal\nvault operator unseal')
  await expectLookup()
  await expectJobsToWork()
})
