/** A host that has joined, on which systemd runs Airflow's components as an ordinary user. */
import { stringify } from 'yaml'
import { newSite } from '../../containers/hosts.helper.ts'
import {
  alertEntries,
  LIST_VARIABLES,
  databaseUrl,
  emptyHub,
  envFile,
  newProductionHub,
  put,
  putCode,
  SETTINGS,
  type SetUp,
  succeed,
} from '../contract/driver.helper.ts'
import { startOutside } from '../contract/outside.helper.ts'
import { OWN_ENVIRONMENT } from '../contract/switch-over.helper.ts'

const COMPONENTS = ['api-server', 'scheduler', 'dag-processor']
const UNITS = COMPONENTS.map((name) => `airflow-${name}`).join(' ')

const unitOf = (component: string) => `[Service]
User=airflow
Environment="PATH=/home/airflow/.local/bin:$PATH"
EnvironmentFile=/etc/default/airflow
ExecStart=/home/airflow/.local/bin/airflow ${component}
Restart=always
TimeoutStopSec=5`

/** Gives the API server a user of its own, with access to Airflow's installation, configuration and logs. */
const OWN_USER = `useradd --create-home --groups $(id -gn airflow) airflow-api
  chmod g+rx ~airflow; chmod -R g+rwX ~airflow/airflow
  sed -i 's,^User=.*,User=airflow-api\\nEnvironment=AIRFLOW_HOME=/home/airflow/airflow PYTHONUSERBASE=/home/airflow/.local,' /etc/systemd/system/airflow-api-server.service
  systemctl daemon-reload`

export const JOINED_HOST: SetUp = {
  name: 'systemd host',
  async prepare(later) {
    const site = newSite()
    later(site.remove)
    const outside = await startOutside(site.gateway)
    later(outside.stop)
    const { shell, vault } = await newProductionHub(later, 'openbao', site.gateway)
    await succeed(shell, `${put('plenum.yaml', stringify(emptyHub(vault.address)))}plenum apply --yes`)

    const [host] = await site.start({ airflow: [] })
    const settings = envFile({
      ...SETTINGS,
      ...OWN_ENVIRONMENT,
      ...alertEntries(outside),
      AIRFLOW__DATABASE__SQL_ALCHEMY_CONN: databaseUrl(outside),
    })
    const units = COMPONENTS.map((name) => put(`/etc/systemd/system/airflow-${name}.service`, unitOf(name)))
    await host.run(putCode('airflow'), { user: 'airflow' })
    await host.run(`${put('/etc/default/airflow', settings)}${units.join('')}
      systemd-run --wait --pipe -p User=airflow -p EnvironmentFile=/etc/default/airflow ~airflow/.local/bin/airflow db migrate
      systemctl start ${UNITS}`)
    const restart = () => host.run(`systemctl restart ${UNITS}`)
    const invitation = () => succeed(shell, `plenum credentials invite --host ${host.name}`)
    return {
      outside,
      shell,
      databases: outside.databases,
      switchOver: {
        connect: async () => host.attempt('plenum credentials join --yes', { stdin: await invitation() }),
        keep: async () =>
          host.attempt(`mkdir /root/quay; cd /root/quay
            ${put('plenum.yaml', await succeed(shell, 'cat plenum.yaml'))}${put('vault.pem', vault.certificate)}
            VAULT_TOKEN=${vault.token} plenum adopt -e prod --overwrite --yes --trust`),
      },
      async launch() {
        await succeed(
          shell,
          `plenum add alert pager; plenum add alert smtp_default; ${LIST_VARIABLES}; plenum apply --yes`,
        )
        await host.run('plenum credentials join --yes', { stdin: await invitation() })
        await host.run('sed -i -e /^AIRFLOW_CONN_/d -e /^AIRFLOW_VAR_CHAT/d /etc/default/airflow')
        await restart()
      },
      restart,
      async deliverWriter() {
        await host.run(OWN_USER)
        await host.run('plenum credentials join --api-user airflow-api --yes', { stdin: await invitation() })
        await restart()
      },
      apiAddress: async () => `http://${(await host.run('hostname -i')).stdout.split(/\s/)[0]}:8080`,
      beginOutage: vault.seal,
      endOutage: vault.unseal,
      logs: async () => (await host.journal('airflow-*')).slice(-20_000),
      // The service fails if Vault is sealed, or if Airflow has a problem.
      report: () => host.attempt('systemctl restart plenum-credentials-quay-prod'),
    }
  },
}
