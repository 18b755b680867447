/** A CI runner under systemd: how it joins, renews its secret ID, and is revoked. */
import { expect, it, onTestFinished } from 'vitest'
import { newSite, NO_HOSTS } from './hosts.helper.ts'

const UNIT = 'plenum-runner-demo-dev'

const SET_UP = `mkdir ~/hub && cd ~/hub && age-keygen -o ~/key && echo made-up-admin-password >~/password
cat >plenum.yaml <<END
version: 1
hub: demo
teams: apart
airflow: { version: "3.4", provider: "4.8" }
environments:
  dev:
    vault: { address: "https://vault.example.com:8200", ca_cert: cluster/dev/ca.pem }
projects:
  shop:
    variables: { day: monday }
END
plenum cluster config -e dev --server openbao --node vault.example.com
plenum cluster export bao-1 -e dev | plenum server install --from - --yes
plenum cluster init --holder "$(age-keygen -y ~/key)"
plenum cluster harden --identity ~/key --password-file ~/password --yes
plenum up --yes`

const CHECKOUT = `mkdir ~/origin && cd ~/origin && base64 -d | tar x
git init -qb main && git add . && git -c user.name=a -c user.email=a@example.com commit -qm one && git clone -q . ~/job`

it('applies without variables, renews itself, shares no host, and is missed when revoked', async ({ skip }) => {
  skip(NO_HOSTS !== undefined, NO_HOSTS)
  const site = newSite()
  onTestFinished(site.remove)
  const [vault, runner] = await site.start({ vault: ['openbao'], runner: [] })
  await vault.run(SET_UP)
  await runner.run('useradd --create-home jobs')
  await runner.run(CHECKOUT, {
    user: 'jobs',
    stdin: (await vault.run('tar c plenum.yaml cluster/dev/ca.pem | base64')).stdout,
  })
  const invite = async (role: string) =>
    (await vault.run(`plenum credentials invite ${role} --host runner.example.com`)).stdout
  const join = (stdin: string, flags = '--user jobs', host = runner) =>
    host.attempt(`plenum credentials join --yes ${flags}`, { stdin })
  const job = (env = '', flags = '') =>
    runner.attempt(`cd ~/job; ${env} CI=true CI_COMMIT_BRANCH=main plenum ci apply --approle ${flags}`, {
      user: 'jobs',
    })
  const succeeds = ({ status, stdout, stderr }: Awaited<ReturnType<typeof job>>) =>
    expect(status, stdout + stderr).toBe(0)
  const status = async () => (await vault.attempt('plenum status')).stdout
  const issued = async (): Promise<string[]> =>
    JSON.parse((await vault.run('plenum credentials --json')).stdout).credentials.flatMap(
      ({ name, issuer, accessor }) => (name === 'ci' && issuer?.startsWith('host:') ? accessor : []),
    )

  const invitation = await invite('ci')
  expect((await join(invitation, '--user airflow', vault)).stderr).toContain('cannot share a host')
  expect((await join(invitation, '')).stderr).toContain('missing --user')
  succeeds(await join(invitation))
  succeeds(await job())
  expect((await job('PLENUM_ROLE_ID=other PLENUM_SECRET_ID=other')).stderr).toContain('invalid role')
  expect((await job('VAULT_ADDR=https://runner.example.com:8200')).stderr).toContain('were not sent')
  expect((await runner.attempt(`cat /etc/${UNIT}/*`, { user: 'airflow' })).stderr).toContain('Permission denied')
  expect((await join(await invite('team-shop'), '')).stderr).toContain('cannot share a host')
  for (const line of ['monitor join', 'server install'])
    expect((await runner.attempt(`plenum ${line} --yes`)).stderr).toContain('cannot share a host')

  const [first] = await issued()
  succeeds(await join(await invite('ci')))
  await runner.run(`sleep 11; systemctl restart ${UNIT}.service`)
  expect(await issued()).toEqual([expect.not.stringContaining(first)])
  await vault.run(`plenum credentials retire ci --machine runner.example.com --yes`)
  await runner.run(`systemctl restart ${UNIT}.service`)
  succeeds(await job())
  expect(await status()).not.toMatch(/pipeline|runner/)

  await vault.run('plenum revoke host:runner.example.com --yes')
  expect((await job()).status).toBe(1)
  expect(await status()).toMatch(/pipeline.*locked out/)
  succeeds(await join(await invite('ci')))
  expect(await status()).toMatch(/x host:runner/)
  await vault.run('plenum revoke host:runner.example.com --accept --yes')
  expect(await status()).not.toMatch(/pipeline|runner/)

  const team = await invite('ci-shop')
  expect((await join(team)).stderr).toContain('another user or role')
  succeeds(await join(team, '--user jobs --overwrite'))
  succeeds(await job('', '--project shop'))
})
