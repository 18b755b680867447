/** An adopted Compose project with Celery, run by an ordinary user. */
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { dockerGateway } from '../../containers/engine.helper.ts'
import { userWith } from '../../containers/user.helper.ts'
import { startSealableVault } from '../../support/sealable-vault.helper.ts'
import {
  alertEntries,
  type Driver,
  envFile,
  type Later,
  put,
  putCode,
  SETTINGS,
  type SetUp,
  type Shell,
  succeed,
} from '../contract/driver.helper.ts'
import { startOutside } from '../contract/outside.helper.ts'
import { OWN_ENVIRONMENT } from '../contract/switch-over.helper.ts'

const AIRFLOW = 'airflow-apiserver airflow-scheduler airflow-dag-processor airflow-worker'
const ADOPT = 'plenum adopt --yes'
const COMMIT = 'git -c user.name=test -c user.email=test@example.com commit -qm'

export const COMPOSE_WITH_SERVICE: SetUp = {
  name: 'Compose, OpenBao service',
  isLaptop: true,
  async prepare(later) {
    const driver = await newProject(later)
    const { shell, databases } = driver
    await succeed(shell, `${ADOPT}; docker compose up -d --wait warehouse`)
    return {
      ...driver,
      databases: { ...databases, warehouse: { host: 'warehouse', port: 5432, sql: psql(shell, 'warehouse') } },
      beginOutage: () => succeed(shell, 'docker compose stop openbao'),
      endOutage: () => succeed(shell, 'docker compose up -d --wait openbao'),
    }
  },
}

export const COMPOSE_WITH_REMOTE_VAULT: SetUp = {
  name: 'Compose, external Vault',
  async prepare(later) {
    const folder = mkdtempSync(join(tmpdir(), 'plenum-contract-'))
    later(() => rmSync(folder, { recursive: true }))
    const vault = await startSealableVault('openbao', folder, dockerGateway())
    later(vault.stop)
    const driver = await newProject(later, OWN_ENVIRONMENT)
    const login = `VAULT_ADDR=${vault.address} VAULT_TOKEN=${vault.token}`
    const shell: Shell = (script) => driver.shell(`plenum() { env ${login} plenum -e prod --trust "$@"; }\n${script}`)
    const prod = `prod: { vault: { address: "${vault.address}", ca_cert: vault.pem } }`
    // The laptop has its own JWT secret, and its adoption reaches production through git.
    later(() => succeed(driver.shell, 'cd ../laptop-$(basename $PWD) && docker compose down -v -t 0'))
    await succeed(
      driver.shell,
      `docker compose up -d ${AIRFLOW}
      live=$PWD laptop=../laptop-$(basename $PWD)
      git clone -q . $laptop; mkdir $laptop/config $laptop/logs
      grep -v 'USE_MOCKS\\|PARTNER' .env | sed "s/^JWT_SECRET='/&laptop/" >$laptop/.env
      cd $laptop; ${ADOPT}
      ${put('vault.pem', vault.certificate)}sed -i '/^environments:/a\\  ${prod}' plenum.yaml
      ${login} plenum promote --from dev --to prod --yes --share-secrets --trust
      docker compose down -t 0; git add .; ${COMMIT} adopted
      cd $live; git pull -q $laptop`,
    )
    const switchOver = {
      connect: () => shell('plenum up --yes'),
      keep: () => shell('plenum adopt --overwrite --yes'),
      removeOld: () => shell('plenum adopt --remove-rows --yes'),
    }
    const launch = () => succeed(shell, 'plenum up --yes; sed -i /^AIRFLOW_CONN_/d .env').then(driver.launch)
    return {
      ...driver,
      shell,
      switchOver,
      launch,
      deliverWriter: launch,
      beginOutage: vault.seal,
      endOutage: vault.unseal,
    }
  },
}

const psql =
  (shell: Shell, service: string, user = service) =>
  (text: string) =>
    succeed(shell, `docker compose exec -T ${service} psql -v ON_ERROR_STOP=1 -U ${user} -c "${text}"`)

async function newProject(later: Later, variables = {}): Promise<Omit<Driver, 'beginOutage' | 'endOutage'>> {
  const outside = await startOutside(dockerGateway())
  later(outside.stop)
  const user = userWith(join(import.meta.dirname, '../../containers/project'), `quay-${randomBytes(4).toString('hex')}`)
  later(() => user.remove())
  const shell: Shell = (script) =>
    user.run(script).then(
      (output) => ({ status: 0, ...output }),
      ({ code, stdout, stderr }) => ({ status: code, stdout, stderr }),
    )
  const own = { AIRFLOW_UID: String(user.uid), JWT_SECRET: randomBytes(40).toString('hex') }
  await succeed(
    shell,
    `rm dags/*; mkdir config logs
    sed -i '/^  airflow-triggerer:/,+3d' docker-compose.yaml
    ${putCode('.')}${put('.env', envFile({ ...own, ...variables, ...SETTINGS, ...alertEntries(outside) }))}
    printf '%s\\n' .env __pycache__ config logs >.gitignore
    git init -q && git add . && ${COMMIT} start`,
  )
  const inspect = '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}'
  return {
    outside,
    shell,
    databases: { ...outside.databases, airflow: psql(shell, 'postgres', 'airflow') },
    launch: () => succeed(shell, `docker compose up -d ${AIRFLOW}`),
    restart: () => succeed(shell, `docker restart -t 3 $(docker compose ps -q ${AIRFLOW})`),
    apiAddress: async () =>
      `http://${await succeed(shell, `docker inspect -f '${inspect}' $(basename $PWD)-airflow-apiserver-1`)}:8080`,
    logs: () => succeed(shell, 'docker compose logs --tail 30'),
  }
}
