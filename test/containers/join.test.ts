/** `plenum credentials join` under systemd, with a real Airflow: what it refuses, undoes and waits for. */
import { expect, it, onTestFinished } from 'vitest'
import { type Host, newSite, NO_HOSTS } from './hosts.helper.ts'

const UNIT = 'plenum-credentials-demo-dev'

const TIMER = `systemctl restart ${UNIT}.service`
const PATIENT = { timeout: 180_000, interval: 2000 }

async function statusOn(host: Host): Promise<string> {
  return JSON.stringify(JSON.parse((await host.attempt('plenum status --json')).stdout).sections)
}

const SET_UP = `mkdir ~/hub && cd ~/hub && age-keygen -o ~/key && echo made-up-admin-password >~/password
cat >plenum.yaml <<END
version: 1
hub: demo
airflow: { version: "3.4", provider: "4.8", backend: plenum }
environments:
  dev: { vault: { address: "https://airflow.example.com:8200", ca_cert: /etc/plenum/ca.pem } }
projects:
  shop:
    variables: { day: monday }
    secrets: { api: { key: { generate: {} } } }
    env_vars: { API_KEY: { secret: api, field: key } }
END
plenum cluster config -e dev --server openbao --node airflow.example.com
plenum cluster export bao-1 -e dev | plenum server install --from - --yes
plenum cluster init --holder "$(age-keygen -y ~/key)"
plenum cluster harden --identity ~/key --password-file ~/password --yes
plenum up --yes
echo 'AIRFLOW__SECRETS__BACKEND_KWARGS={}' >/etc/default/airflow`

it('joins only if Airflow can read, reports its lookups, and needs one restart to revoke old secret IDs', async ({
  skip,
}) => {
  skip(NO_HOSTS !== undefined, NO_HOSTS)
  const site = newSite()
  onTestFinished(site.remove)
  const [host] = await site.start({ airflow: ['airflow', 'openbao'] })
  await host.run(SET_UP)
  const invite = async () => (await host.run('plenum credentials invite --host airflow.example.com')).stdout
  const join = (stdin: string, flags = '', user = 'root') =>
    host.attempt(`plenum credentials join --yes ${flags}`, { stdin, user })
  const failure = (text: string) => ({ status: 1, stderr: expect.stringContaining(text) })
  const issued = async () => (await host.run('plenum credentials')).stdout.match(/^airflow .* host:/gm)?.length ?? 0
  const installed = async () =>
    (await host.run(`find /etc /var/lib -maxdepth 4 -name '${UNIT}*' -o -name zz-plenum.conf`)).stdout

  const invitation = await invite()
  expect(await join(invitation, '', 'airflow')).toMatchObject(failure('must run as root'))
  expect(await join(invitation, '--user missing')).toMatchObject(failure('no user "missing"'))
  expect(await join(invitation)).toMatchObject(failure('AIRFLOW__SECRETS__BACKEND_KWARGS in airflow.service'))
  const missing = '/etc/systemd/system/airflow.service.d/missing.conf'
  await host.run(`mkdir -p $(dirname ${missing}); printf '[Service]\\nEnvironmentFile=/missing' >${missing}
    echo 'export TOKEN=kanary' >>/etc/default/airflow; systemctl daemon-reload`)
  const unfit = await join(invitation)
  expect(unfit).toMatchObject(failure('Failed to load environment files'))
  expect(unfit.stderr).not.toContain('kanary')
  await host.run(`rm ${missing}; sed -i /kanary/d /etc/default/airflow; systemctl daemon-reload`)
  await host.run('echo HTTPS_PROXY=http://127.0.0.1:1 >>/etc/default/airflow')
  expect(await join(invitation, '--overwrite')).toMatchObject(failure('failed; the installation was undone'))
  expect([await installed(), await issued()]).toEqual(['', 0])

  await host.run('sed -i s,.*PROXY.*,PYTHONPATH=/opt/own, /etc/default/airflow')
  await host.run("printf 'API_KEY=made-up-own-key\\nAIRFLOW_VAR_DAY=friday\\n' >>/etc/default/airflow")
  const stopped = await join(await invite(), '--overwrite')
  expect(stopped).toMatchObject(failure('other values for API_KEY, variable day'))
  expect(stopped.stderr).toContain('you need a new invitation')
  expect([await installed(), await issued()]).toEqual(['', 0])
  expect(await join(await invite(), '--overwrite --accept-vault')).toMatchObject({
    status: 0,
    stdout: expect.stringContaining('reads 2 entries from Vault'),
  })
  expect((await host.run(`cat /etc/${UNIT}/service-0.env`)).stdout).toContain(`\nPYTHONPATH=/etc/${UNIT}:/opt/own\n`)
  const access = `[ ! -r /var/lib/${UNIT}/login.json ] && find /etc/${UNIT} -writable`
  expect((await host.run(access, { user: 'airflow' })).stdout).toBe('')

  const again = await invite()
  expect(await join(again, '--user nobody')).toMatchObject(failure('one user and one role'))
  expect(await join(again)).toMatchObject({ status: 0, stderr: expect.not.stringContaining('other values') })
  await host.run('sed -i -e /_DAY/d -e /API_KEY/d /etc/default/airflow')
  expect(await issued()).toBe(2)
  const status = () => statusOn(host)
  expect(await status()).toContain('they follow a restart of Airflow')
  await host.run('systemctl restart airflow')
  await expect.poll(status, PATIENT).toContain('lookups succeeded on airflow.example.com')
  await expect.poll(issued, PATIENT).toBe(1)
  expect((await join(await invite())).status).toBe(0)
  await expect.poll(issued, PATIENT).toBe(1)

  // The host reaches Vault, but Airflow does not.
  await host.run(`echo HTTPS_PROXY=http://127.0.0.1:1 >>/etc/default/airflow; ${TIMER}`)
  expect(await status()).toMatch(/"problem","message":"on airflow.example.com, airflow.service: Airflow cannot read/)
  const sandbox = '/etc/systemd/system/airflow.service.d/sandbox.conf'
  await host.run(`sed -i /PROXY/d /etc/default/airflow; printf '[Service]\\nPrivateNetwork=yes' >${sandbox}
    systemctl daemon-reload; ${TIMER}`)
  expect(await status()).toContain('airflow.service: Airflow cannot read')
  await host.run(`rm ${sandbox}; systemctl daemon-reload; sed -i 's/day: monday/night: dark/' plenum.yaml
    plenum apply --yes; ${TIMER}`)
  expect(await status()).toContain('lookups succeeded')
  await host.run('grep variables/night /opt/openbao/logs/*.log | grep plenum_monitor')
  expect(await status()).not.toContain('missing or overridden')
  await host.run(
    `rm -r /etc/systemd/system/airflow.service.d; systemctl daemon-reload; systemctl restart ${UNIT}.service`,
  )
  expect(await status()).toContain(
    "on airflow.example.com, Vault's settings are missing or overridden in airflow.service",
  )

  const restarted =
    'systemctl daemon-reload; systemctl restart airflow; until grep -qa ^/.*python /proc/$(systemctl show -P MainPID airflow)/cmdline; do sleep 0.2; done'
  // With Vault's backend and no arguments, Airflow would exit before the check can see its process.
  await host.run(`printf '#!/bin/sh\\nunset AIRFLOW__SECRETS__BACKEND PYTHONPATH\\nexport AIRFLOW__SECRETS__BACKEND_KWARGS={}\\nexec /home/airflow/.local/bin/airflow scheduler\\n' >/opt/start
rm /etc/default/airflow; chmod +x /opt/start
sed -i 's#^ExecStart=.*#ExecStart=/opt/start#' /etc/systemd/system/airflow.service; ${restarted}`)
  expect(await join(await invite())).toMatchObject(failure('its start script sets AIRFLOW__SECRETS__BACKEND_KWARGS'))
  await host.run(`${restarted}; systemctl restart ${UNIT}.service`)
  expect(await status()).toContain('missing or overridden in airflow.service')
})

/** Orders the package of an earlier release, which has more text in its backend. */
const orderOlder = (text: string) => `node --input-type=module <<'END'
const from = (path) => import('/usr/local/lib/node_modules/plenum/dist/' + path + '.js')
const [{ openHub }, { silent }, { inSession }, { digestOfFiles, hostOrder, orderedFiles }, { readRecord }, { writeOrder }] = await Promise.all(
  ['core/runtime/open-hub', 'core/runtime/observer', 'core/entries/find', 'core/hosts/order', 'core/records/vault-record', 'core/reconcile/host-orders'].map(from))
await inSession(openHub({ environment: 'dev' }, silent, 'unchecked'), { observer: silent, signal: AbortSignal.timeout(60000) }, 'change', async (session) => {
  const host = 'airflow.example.com'
  const [order, files] = [(await readRecord(hostOrder(host), session)).content, (await readRecord(orderedFiles(host), session)).content]
  files.files.find(({ name }) => name === 'plenum_airflow/backend.py').text += '${text}'
  await writeOrder(session, { host, files, order: { ...order, release: '0.0.9', digest: digestOfFiles(files) } })
})
END`

it('follows the operator without another invitation, and keeps its package if Airflow fails with the next', async ({
  skip,
}) => {
  skip(NO_HOSTS !== undefined, NO_HOSTS)
  const site = newSite()
  onTestFinished(site.remove)
  const [host] = await site.start({ airflow: ['airflow', 'openbao'] })
  await host.run(`${SET_UP.replace(/ +env_vars: .*\n/, '')}; rm /etc/default/airflow
    plenum credentials invite --host airflow.example.com | plenum credentials join --yes; systemctl restart airflow`)
  const status = () => statusOn(host)
  await expect.poll(status, PATIENT).toContain('lookups succeeded')
  const scheduler = async () => (await host.run('systemctl show -P MainPID airflow')).stdout
  const first = await scheduler()

  await host.run('printf made-up-first | plenum set FIRST_KEY --yes; plenum apply --yes')
  await expect.poll(status, PATIENT).toMatch(/needs a restart.*systemctl restart airflow.service/)
  expect([await scheduler(), await status()]).toEqual([first, expect.not.stringContaining('lookups succeeded')])
  await host.run('systemctl restart airflow')
  await expect.poll(status, PATIENT).toContain('lookups succeeded')
  const read = () =>
    host.asAirflow(`/home/airflow/.local/bin/python -c 'import airflow, os; print(os.environ["FIRST_KEY"])'`)
  expect((await read()).stdout).toContain('made-up-first')

  const backend = async () => (await host.run(`cat /etc/${UNIT}/plenum_airflow/backend.py`)).stdout
  const own = await backend()
  await host.run(`${orderOlder('# older')}\n${TIMER}; plenum apply --yes; ${TIMER}`)
  expect(await backend()).toBe(`${own}# older`)
  await host.run(`${orderOlder('\\nraise ImportError()')}\n${TIMER}`)
  expect(await backend()).toBe(`${own}# older`)
  expect(await status()).toContain('keeps its earlier files, because a trial start failed')
  expect((await read()).stdout).toContain('made-up-first')

  await host.run(`plenum upgrade --yes; ${TIMER}; systemctl restart airflow`)
  expect(await backend()).toBe(own)
  await expect.poll(status, PATIENT).toContain('lookups succeeded')
  expect(await status()).not.toContain('earlier files')
})

const API_SERVER = `useradd --create-home web; rm /etc/default/airflow
sed -e 's/^User=.*/User=web/' -e 's/airflow scheduler/airflow api-server/' -e 's,AIRFLOW_HOME=/home/airflow,AIRFLOW_HOME=/home/web,' \\
  -e '/^User/a Environment=PYTHONUSERBASE=/home/airflow/.local' /etc/systemd/system/airflow.service >/etc/systemd/system/api.service
chmod o+rx /home/airflow; systemctl daemon-reload`

it('gives the writing login only to an API server that has its own user', async ({ skip }) => {
  skip(NO_HOSTS !== undefined, NO_HOSTS)
  const site = newSite()
  onTestFinished(site.remove)
  const [host] = await site.start({ airflow: ['airflow', 'openbao'] })
  await host.run(`${SET_UP}\n${API_SERVER}`)
  const join = (flags: string) =>
    host.attempt(`plenum credentials invite --host airflow.example.com | plenum credentials join --yes ${flags}`)
  const succeeded = (text: RegExp) => ({ status: 0, stdout: expect.stringMatching(text) })
  expect(await join('--api-user web')).toMatchObject(succeeded(/api.service: .*pages show Vault, read-only/))

  await host.run("sed -i 's/^  dev: {/& airflow_writes: all,/' plenum.yaml; plenum apply --yes")
  expect((await join('--user airflow')).stderr).toContain('pass --api-user')
  expect((await join('--api-user airflow')).stderr).toContain('also runs DAG code')
  expect(await join('')).toMatchObject(succeeded(/api.service: .*pages show Vault and edit it/))
  const login = `/etc/${UNIT}/api-server/writer_login.json`
  const secretId = (await host.run(`cat /var/lib/${UNIT}/airflow-writer/secret_id`)).stdout
  const readBy = async (user: string) =>
    (await host.attempt(`grep -rlsF -e ${secretId} /etc /var/lib`, { user })).stdout
  expect([await readBy('web'), await readBy('airflow')]).toEqual([`${login}\n`, ''])
  await host.run(`rm ${login}; ${TIMER}`)
  expect([await readBy('web'), await readBy('airflow')]).toEqual([`${login}\n`, ''])

  await host.run(`sed 's/api-server/triggerer/' /etc/systemd/system/api.service >/etc/systemd/system/extra.service
    systemctl daemon-reload`)
  expect((await join('')).stderr).toContain('extra.service runs as user web too')
})

const CLONE = `useradd --create-home deploy
cd ~/hub
sed -i -e 's/backend: plenum/&, compose: true/' -e 's/field: key/&, to: [till]/' -e 's/^  dev: {/& airflow_writes: true,/' -e '/^environments/a\\  laptop: { vault: embedded }' plenum.yaml
cat >>plenum.yaml <<END
  bank:
    secrets: { safe: { CODE: { generate: {} } } }
    env_vars: { CODE: { secret: safe, to: [teller] } }
END
plenum up --yes
install -d -o deploy /srv/hub && install -o deploy plenum.yaml /srv/hub`

it("connects a clone's compose file, and its timer keeps the invited projects' env files current", async ({ skip }) => {
  skip(NO_HOSTS !== undefined, NO_HOSTS)
  const site = newSite()
  onTestFinished(site.remove)
  const [host] = await site.start({ airflow: ['openbao'] })
  await host.run(`${SET_UP}\n${CLONE}`)
  const join = (invited: string, flags = '--compose /srv/hub') =>
    host.attempt(
      `plenum credentials invite --host airflow.example.com ${invited} | plenum credentials join --yes ${flags}`,
    )
  const inClone = (line: string) => host.attempt(`cd /srv/hub; ${line}`, { user: 'deploy' })
  const envOf = async (name: string) => (await inClone(`cat .plenum/compose/env/${name}.env`)).stdout

  expect((await join('--project shop', '')).stderr).toContain('pass --compose')
  // Root would follow this link.
  await host.run('mkdir /root/bait')
  await inClone('ln -s /root/bait .plenum')
  expect((await join('--project shop')).status).toBe(1)
  expect((await host.run(`ls -A /root/bait; find /etc /var/lib -maxdepth 1 -name ${UNIT}`)).stdout).toBe('')
  await inClone('rm .plenum')

  // Only root can read this file, so the comparison would see its value if it ran as root.
  await host.run('echo API_KEY=made-up-own-key >/root/bait/env')
  await inClone(`echo 'services: { scheduler: { image: apache/airflow }, till: { image: till, env_file: till.env } }' >compose.yaml
    echo AIRFLOW_VAR_DAY=friday >.env; ln -s /root/bait/env till.env`)
  const stopped = await join('--project shop')
  expect([stopped.status, /other values for (.*?) +\[/.exec(stopped.stderr)?.[1]], stopped.stderr).toEqual([
    1,
    'variable day',
  ])
  await inClone('rm till.env; echo API_KEY=made-up-own-key >till.env')
  expect((await join('--project shop')).stderr).toContain('API_KEY of service till, variable day')
  expect((await host.run(`find /etc /var/lib /srv/hub -maxdepth 1 -name ${UNIT} -o -name .plenum`)).stdout).toBe('')
  await inClone('rm .env till.env compose.yaml')

  expect(await join('--project shop')).toMatchObject({
    status: 0,
    stderr: expect.stringContaining('teller gets no secrets'),
  })
  expect(await envOf('till@shop')).toMatch(/^API_KEY=".+"\n$/)
  expect(await envOf('teller@bank')).toMatch(/^#.*\n$/)
  expect((await host.run(`cd /var/lib/${UNIT}; LC_ALL=C ls */secret_id`)).stdout).toBe(
    'airflow-page/secret_id\nairflow-writer/secret_id\nairflow/secret_id\nproject-shop/secret_id\n',
  )
  expect((await inClone(`find . ! -user deploy; find /etc/${UNIT} -writable`)).stdout).toBe('')
  const writing = `/var/lib/${UNIT}/api-server/backend_kwargs.json`
  for (const file of [`/etc/${UNIT}/env/till@shop.env`, `/var/lib/${UNIT}/container/backend_kwargs.json`, writing])
    expect((await host.attempt(`cat ${file}`, { user: 'airflow' })).stderr).toContain('Permission denied')
  const mounted = await host.run(`mkdir /run/plenum; mount --bind /srv/hub/.plenum/compose/airflow /run/plenum
    runuser -u airflow -- env -C / PYTHONPATH=/run/plenum AIRFLOW__SECRETS__BACKEND=plenum_airflow.backend.VaultBackend \\
      AIRFLOW__SECRETS__BACKEND_KWARGS_CMD='python3 -IS /run/plenum/wait_for_vault.py /run/plenum/backend_kwargs.json' \\
      /home/airflow/.local/bin/airflow variables get day`)
  expect(mounted.stdout).toContain('monday')

  const writingLogin = async () => (await host.run(`cat ${writing}`)).stdout
  const login = await writingLogin()
  expect(login).toContain((await host.run(`cat /var/lib/${UNIT}/airflow-writer/secret_id`)).stdout)

  await inClone('rm -r .plenum')
  await host.run(`rm ${writing}; printf made-up-key | plenum set shop/api key --yes; systemctl restart ${UNIT}.service`)
  expect(await inClone('plenum up -e laptop')).toMatchObject({ status: 1, stderr: expect.stringContaining('read dev') })
  expect((await inClone('ls -A')).stdout).toBe('plenum.yaml\n')
  expect((await inClone('plenum up -e dev')).status).toBe(0)
  expect(await envOf('till@shop')).toBe('API_KEY="made-up-key"\n')
  expect(await writingLogin()).toBe(login)
  expect((await inClone('cat .plenum/compose/api-server*')).stdout).toContain(`/var/lib/${UNIT}/api-server`)
  expect((await inClone('plenum verify --trust')).stderr).toContain('plenum login')
  expect(await host.journal(UNIT)).not.toContain('made-up-key')

  await host.run(`printf made-up-new | plenum add env shop/NEW_KEY --to till --yes; ${TIMER}`)
  expect(await envOf('till@shop')).toContain('NEW_KEY="made-up-new"')
  await host.run('plenum revoke NEW_KEY --yes')
  expect((await host.attempt(TIMER)).status).toBe(1)
  expect(await host.journal(UNIT)).toContain('service till does not get NEW_KEY')
  expect(await envOf('till@shop')).toBe('API_KEY="made-up-key"\n')
  await host.run(`printf made-up-next | plenum set NEW_KEY --yes; plenum revoke NEW_KEY --lift --yes; ${TIMER}`)
  expect(await envOf('till@shop')).toContain('NEW_KEY="made-up-next"')

  expect(await host.run('plenum revoke host:airflow.example.com --drill')).toMatchObject({
    stdout: expect.stringContaining('secret:shop/'),
    stderr: expect.stringContaining('env files keep their values'),
  })
  await host.run(`plenum credentials assign bank --host airflow.example.com; ${TIMER}`)
  expect(await envOf('teller@bank')).toMatch(/^CODE=".+"\n$/)
  expect((await join('--project bank')).stderr).toMatch(/take away.*role project-shop/)
  const narrower = await join('airflow --project bank', '--compose /srv/hub --overwrite')
  expect(narrower.status, narrower.stderr).toBe(0)
  expect((await host.run(`cd /var/lib/${UNIT}; ls -d *; ls api-server`)).stdout).not.toMatch(/kwargs|writer/)
  expect(await envOf('till@shop')).not.toContain('API_KEY')
  expect((await host.run('plenum credentials')).stdout).not.toMatch(/^project-shop .* host:/m)
})

it("keeps the values of an Airflow under systemd in a new hub, with the administrator's password", async ({ skip }) => {
  skip(NO_HOSTS !== undefined, NO_HOSTS)
  const site = newSite()
  onTestFinished(site.remove)
  const [host] = await site.start({ airflow: ['airflow', 'openbao'] })
  await host.run(`${SET_UP}
    plenum logout
    mkdir /srv/hub; sed '/^  shop:/,$c\\  shop: {}' plenum.yaml >/srv/hub/plenum.yaml`)
  await host.asAirflow('airflow variables set tide_token low')
  const answers = [
    [/Username/, 'admin\r'],
    [/Password/, 'made-up-admin-password\r'],
    [/Store this host/, 'y\r'],
    [/Allow edits/, '\r'],
  ]
  const answer = (shown: string) => (answers[0]?.[0].test(shown) ? answers.shift()[1] : undefined)
  expect(await host.type('cd /srv/hub; plenum adopt --trust', answer)).toMatch(/1 value was copied/)
  expect((await host.attempt('cd /srv/hub; plenum whoami')).stderr).toContain('not logged in')
})

it("asks the clone's running container as the clone's user, who then keeps its values", async ({ skip }) => {
  skip(NO_HOSTS !== undefined, NO_HOSTS)
  const site = newSite()
  onTestFinished(site.remove)
  const [host] = await site.start({ airflow: ['docker', 'openbao'] })
  await host.run(`${SET_UP}\n${CLONE}
    sed -i 's/day: monday/day: { external: true }/' plenum.yaml /srv/hub/plenum.yaml
    plenum apply --yes; printf monday | plenum set day --yes
    groupadd --force --non-unique --gid $(stat -Lc %g /run/docker.sock) engine; usermod -aG engine deploy
    echo 'services: { scheduler: { image: apache/airflow, command: scheduler } }' >/srv/hub/compose.yaml
    docker run --detach --name ${host.container}-scheduler --network none \\
      --label plenum-test-site=$(docker inspect --format '{{index .Config.Labels "plenum-test-site"}}' ${host.container}) \\
      --label=com.docker.compose.{project=hub,project.working_dir=/srv/hub,project.config_files=/srv/hub/compose.yaml,service=scheduler} \\
      --env AIRFLOW_VAR_DAY=friday --entrypoint sleep apache/airflow:3.4.1 infinity`)
  const join = () =>
    host.attempt(
      'plenum credentials invite airflow --host airflow.example.com | plenum credentials join --yes --compose /srv/hub',
    )
  const stopped = await join()
  expect(stopped.stderr).toMatch(/other values for variable day [^]* as deploy in \/srv\/hub/)
  expect(stopped.stderr).not.toContain('not compared')

  const link = (await host.run('plenum people add pat --role edit --all-projects --yes')).stdout.trim()
  await host.run('cd /srv/hub; plenum login --invite --trust; plenum logout', {
    user: 'deploy',
    stdin: `${link}\nmade-up-password`,
  })
  const answers = [
    [/Username/, 'pat\r'],
    [/Password/, 'made-up-password\r'],
    [/Replace 1 value/, 'y\r'],
  ]
  const answer = (shown: string) => (answers[0]?.[0].test(shown) ? answers.shift()[1] : undefined)
  expect(await host.type('cd /srv/hub; plenum adopt --trust', answer, 'deploy')).toContain('1 value was copied')
  expect((await host.attempt('cd /srv/hub; plenum whoami', { user: 'deploy' })).stderr).toContain('not logged in')
  expect((await host.run('ls -A /srv/hub')).stdout).toBe('compose.yaml\nplenum.yaml\n')
  expect(await join()).toMatchObject({ status: 0, stderr: expect.stringContaining('compared 1 value with Vault') })
})

it("reports the lookups in the clone's containers, and revokes their old secret ID while they run", async ({
  skip,
}) => {
  skip(NO_HOSTS !== undefined, NO_HOSTS)
  const site = newSite()
  onTestFinished(site.remove)
  const [host] = await site.start({ airflow: ['docker', 'openbao', 'backups'] })
  const join =
    'plenum credentials invite airflow --host airflow.example.com | plenum credentials join --yes --compose /srv/hub'
  // The engine is outside the host, so the folder to mount is kept on a volume that both see.
  await host.run(`${SET_UP}\n${CLONE}\nmkdir /var/lib/${UNIT}; mount --bind /mnt/backups /var/lib/${UNIT}\n${join}`)
  expect(await statusOn(host)).toContain('no Airflow container found')

  const name = `${host.container}-scheduler`
  const start = (backend: string, network: string) =>
    host.run(`docker rm --force ${name}
      of() { docker inspect --format "$1" ${host.container}; }
      docker run --detach --name ${name} --network ${network} --label plenum-test-site=$(of '{{index .Config.Labels "plenum-test-site"}}') \\
        --label=com.docker.compose.{project=hub,project.working_dir=/srv/hub,service=airflow-scheduler,container-number=1} \\
        --volume "$(of '{{range .Mounts}}{{if eq .Destination "/mnt/backups"}}{{.Source}}{{end}}{{end}}')/container:/run/plenum:ro" \\
        --env PYTHONPATH=/run/plenum --env AIRFLOW__SECRETS__BACKEND=${backend}.VaultBackend \\
        --env AIRFLOW__SECRETS__BACKEND_KWARGS_CMD='cat /run/plenum/backend_kwargs.json' \\
        --entrypoint sleep apache/airflow:3.4.1 infinity
      ${TIMER}`)
  await start('plenum_airflow.backend', 'none')
  expect(await statusOn(host)).toMatch(/"problem","message":"on \S+ container airflow-scheduler: Airflow cannot read/)
  await start('plenum_airflow.backend', `container:${host.container}`)
  expect(await statusOn(host)).toContain('lookups succeeded on airflow.example.com')

  // Stands for the container's process, which a real host would see.
  await host.run('systemd-run python3 -c "import time; time.sleep(900)" airflow scheduler')
  const issuedAfterJoin = async () =>
    (await host.run(`${join}; ${TIMER}; plenum credentials`)).stdout.match(/^airflow .* host:/gm)?.length
  expect(await issuedAfterJoin()).toBe(1)
  await start('airflow.providers.hashicorp.secrets.vault', `container:${host.container}`)
  expect(await issuedAfterJoin()).toBe(2)

  const startTill = `docker rm --force ${name}-till
    docker run --detach --name ${name}-till --network none \\
      --label plenum-test-site=$(docker inspect --format '{{index .Config.Labels "plenum-test-site"}}' ${host.container}) \\
      --label=com.docker.compose.{project=hub,project.working_dir=/srv/hub,service=till,container-number=1} \\
      --env API_KEY="$(. /srv/hub/.plenum/compose/env/till@shop.env; echo $API_KEY)" --entrypoint sleep plenum-test-host infinity`
  await host.run(`docker rm --force ${name}
    sed -i 's/key: { generate: {} }/&, rotate: { by: generate }/' plenum.yaml; plenum apply --yes
    ${join.replace('invite airflow', 'invite --project shop')} --overwrite
    ${startTill}
    plenum rotate shop/api --yes; sleep 1; ${TIMER}`)
  expect(await statusOn(host)).toContain('container till on airflow.example.com lacks the new API_KEY')
  await host.run(`${startTill}\n${TIMER}`)
  expect(await statusOn(host)).not.toContain('the new API_KEY')

  await host.run('plenum revoke host:airflow.example.com --yes')
  expect(await statusOn(host)).toContain('"problem","message":"no host reports for role airflow')
})
