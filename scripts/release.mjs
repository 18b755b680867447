/** `npm run release`: builds the npm tarball, the wheels and their checksums into `release/`. Publishes nothing. */
import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { build, checkNode, root, run } from './setup.mjs'
import { buildWheel } from './wheel.mjs'

const PLATFORMS = ['linux-x64', 'linux-arm64', 'darwin-x64', 'darwin-arm64']
const folder = join(root, 'release')

checkNode()
build()
rmSync(folder, { recursive: true, force: true })
mkdirSync(folder)
run('npm', ['pack', '--pack-destination', folder])
for (const platform of PLATFORMS) {
  process.stderr.write(`building the wheel for ${platform} ...\n`)
  await buildWheel(folder, { platform })
}
for (const source of ['python', 'python/airflow-plugin']) await buildWheel(folder, { source })

const digest = (name) =>
  createHash('sha256')
    .update(readFileSync(join(folder, name)))
    .digest('hex')
const sums = readdirSync(folder)
  .map((name) => `${digest(name)}  ${name}\n`)
  .join('')
writeFileSync(join(folder, 'SHA256SUMS'), sums)
process.stdout.write(sums)
