/**
 * Compares `plenum verify` of 200 entries in a container with one `airflow connections get` there. Compares `status`
 * with the same command of another build, whose bin/plenum.js is named by PLENUM_BENCH_BASELINE.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { generatedHub, mediansInTurn } from './generated-hub.mjs'

const ENTRIES = 200
const IMAGE = 'apache/airflow:3.4.1'

const SCHEDULER = {
  image: IMAGE,
  entrypoint: ['bash', '-c'],
  command: ['sleep 1800; airflow scheduler'],
  environment: {
    AIRFLOW__SECRETS__BACKEND: 'plenum_airflow.backend.VaultBackend',
    PYTHONPATH: '/run/plenum',
    AIRFLOW__SECRETS__BACKEND_KWARGS_CMD: 'cat /run/plenum/backend_kwargs.json',
  },
  volumes: ['./.plenum/compose/airflow:/run/plenum:ro'],
}

const SERVICE_FILE = '.plenum/compose/openbao (run plenum up, or on a server plenum credentials join).yaml'
const OPENBAO = { extends: { file: SERVICE_FILE, service: 'openbao' } }

export async function health({ quick, print, note }) {
  if (spawnSync('docker', ['image', 'inspect', IMAGE]).status !== 0)
    return note(`health: skipped, because it needs a Docker engine with the image ${IMAGE}`)
  const hub = generatedHub({}, ENTRIES, { projectCount: 5, environment: '{ vault: service }' })
  const file = join(hub.folder, 'plenum.yaml')
  writeFileSync(file, readFileSync(file, 'utf8').replace('airflow: {', '$& compose: true,'))
  const name = basename(dirname(hub.folder)).toLowerCase()
  writeFileSync(
    join(hub.folder, 'compose.yaml'),
    JSON.stringify({ name, services: { scheduler: SCHEDULER, openbao: OPENBAO } }),
  )
  const airflow = (...args) => hub.run('docker', 'compose', 'exec', '-T', 'scheduler', 'airflow', ...args)
  const compare = async (command, rounds, peerName, peer) => {
    const [own, other] = await mediansInTurn(quick ? 1 : rounds, [() => hub.plenum(...command.split(' ')), peer])
    print(`| \`${command}\` | ${own.toFixed(2)} | ${peerName} | ${other.toFixed(2)} | ${(own / other).toFixed(2)} |`)
  }
  try {
    note(`health of ${ENTRIES} entries in a container ...`)
    await hub.plenum('up')
    await hub.run('docker', 'compose', 'up', '-d')
    await airflow('db', 'migrate')
    await hub.plenum('verify', '--trust')
    print('\n| Command | s | Baseline | s | Ratio |\n|---|---|---|---|---|')
    // With --strict, a run that did not ask Airflow fails instead of looking fast.
    await compare('verify --strict', 5, '`airflow connections get`', () => airflow('connections', 'get', 'p0_c0'))
    const baseline = process.env.PLENUM_BENCH_BASELINE
    if (baseline === undefined) return note('health: status is skipped, because PLENUM_BENCH_BASELINE is not set')
    return await compare('status', 21, '`status` of the other build', () =>
      hub.run(process.execPath, baseline, 'status'),
    )
  } finally {
    await hub.run('docker', 'compose', 'down', '-v', '-t', '0')
    await hub.plenum('down')
    hub.remove()
  }
}
