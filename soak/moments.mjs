/**
 * Kills the server (kill -9) during rare operations: initialising the store, and upgrading a mount
 * to KV version 2. After each kill, the operation must be either complete or not started.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Gone, Life } from './life.mjs'
import { randomOf } from './random.mjs'

function newPlace() {
  const folder = mkdtempSync(join(tmpdir(), 'plenum-soak-'))
  return { folder, store: join(folder, 'vault'), keyFile: join(folder, 'key.json') }
}

const later = (ms) => new Promise((resolve) => setTimeout(resolve, ms))

/**
 * Starts `work`, and kills the server after `ms`.
 * @returns {Promise<any>} what `work` returned, or `undefined` when the kill came first
 */
async function killIn(life, ms, work) {
  const working = work().catch((error) => {
    if (error instanceof Gone) return undefined
    throw error
  })
  await later(ms)
  await life.kill()
  return working
}

/** Measures how long `work` takes on this machine, so that kills can be timed to interrupt it. */
async function timed(work) {
  const began = performance.now()
  await work()
  return performance.now() - began
}

async function whileInitializing(kills, random, seed) {
  const found = { uninitialised: 0, initialised: 0 }
  let usual = 0
  for (const _ of ['cold', 'warm']) {
    const place = newPlace()
    const life = new Life(place)
    usual = await timed(() => life.ready)
    await life.kill()
    rmSync(place.folder, { recursive: true })
  }
  for (let done = 0; done < kills; done += 1) {
    const place = newPlace()
    const life = new Life(place)
    await killIn(life, usual * (0.5 + random() * 0.5), () => life.ready)
    const again = await new Life(place, { sealed: true }).ready
    const { body } = await again.ask('GET', 'sys/init', undefined, { token: '' })
    if (body.initialized) {
      found.initialised += 1
      const { key } = JSON.parse(readFileSync(place.keyFile, 'utf8'))
      const status = await again.must('PUT', 'sys/unseal', { key }, { token: '' })
      if (status.sealed)
        throw new Error(`init, kill ${done + 1} of seed ${seed}: initialised, but its key does not unseal it`)
    } else {
      found.uninitialised += 1
    }
    await again.kill()
    // In either state, the server must start and work normally.
    const whole = await new Life(place).ready
    await whole.must('GET', 'sys/mounts')
    await whole.kill()
    rmSync(place.folder, { recursive: true })
  }
  return found
}

const SECRETS = 300

async function whileUpgrading(kills, random, seed) {
  const place = newPlace()
  const found = { version1: 0, version2: 0 }
  let life = await new Life(place).ready
  const numbers = Array.from({ length: SECRETS }, (_, n) => n)
  for (let done = 0; done < kills; done += 1) {
    const mount = `kv-${done}`
    await life.must('POST', `sys/mounts/${mount}`, { type: 'kv', options: { version: '1' } })
    await Promise.all(numbers.map((n) => life.must('POST', `${mount}/folder-${n % 7}/${n}`, { n })))
    const acknowledged = await killIn(life, random() * 25, () =>
      life.must('POST', `sys/mounts/${mount}/tune`, { options: { version: '2' } }).then(() => true),
    )
    life = await new Life(place).ready
    const version = (await life.must('GET', 'sys/mounts')).data[`${mount}/`].options.version
    if (acknowledged === true && version !== '2')
      throw new Error(`upgrade, kill ${done + 1} of seed ${seed}: the upgrade was acknowledged, but was lost`)
    const read = async (n) => {
      for (let tries = 0; tries < 500; tries += 1) {
        const path = version === '2' ? `${mount}/data/folder-${n % 7}/${n}` : `${mount}/folder-${n % 7}/${n}`
        const { status, body } = await life.ask('GET', path)
        if (status === 200) return version === '2' ? body.data.data.n : body.data.n
        // The first request continues the upgrade that the kill interrupted.
        if (!/Upgrading/.test(JSON.stringify(body))) return { status, body }
        await later(10)
      }
      return 'the upgrade did not finish'
    }
    for (const n of numbers) {
      const got = await read(n)
      if (got !== n)
        throw new Error(
          `upgrade, kill ${done + 1} of seed ${seed}, version ${version}: secret ${n} is ${JSON.stringify(got)}`,
        )
    }
    found[version === '2' ? 'version2' : 'version1'] += 1
    await life.must('DELETE', `sys/mounts/${mount}`)
  }
  await life.kill()
  rmSync(place.folder, { recursive: true })
  return found
}

export async function moments({ kills: wanted, seed, note, print }) {
  const kills = Math.max(3, Math.round(wanted / 10))
  print('| kill -9 during one-time operations | kills | resulting state |\n|---|---|---|')
  const init = await whileInitializing(kills, randomOf(seed, 'init'), seed)
  print(
    `| initialisation | ${kills} | ${init.uninitialised} times an empty store, ${init.initialised} times a complete one |`,
  )
  note('moments: init')
  const upgrade = await whileUpgrading(kills, randomOf(seed, 'upgrade'), seed)
  print(
    `| KV version 1 to 2, ${SECRETS} secrets | ${kills} | ${upgrade.version1} times version 1, ${upgrade.version2} times version 2; every secret each time |\n`,
  )
}
