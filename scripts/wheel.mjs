/** Builds and installs the wheel, for a release, the benchmark and the tests. */
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { runUv } from './python.mjs'
import { cache, run } from './setup.mjs'

export const NODE_PIN = 'python/node-requirements.txt'
export const OFFLINE_WHEELS = join(cache, 'wheels')

/** Builds the Python package in `source`. By default, that is the command's wheel for this machine. */
export async function buildWheel(folder, { source = '.', platform = '' } = {}) {
  const options = ['--wheel', '--no-create-gitignore', '--build-constraints', NODE_PIN, '--out-dir', folder]
  await runUv(['build', ...options, source], { PLENUM_WHEEL_PLATFORM: platform })
}

/** Builds the wheel into an empty folder, and installs it in a virtual environment there. */
export async function installWheel(folder, { source, pipArgs = [] } = {}) {
  await buildWheel(folder, { source })
  const [wheel] = readdirSync(folder).map((name) => join(folder, name))
  const venv = join(folder, 'venv')
  await runUv(['venv', venv])
  await runUv(['pip', 'install', '--python', venv, '-r', NODE_PIN, wheel, ...pipArgs])
  return { wheel, venv, program: join(venv, 'bin/plenum') }
}

/** Collects the wheel and its Node for the test hosts, which reach no registry. */
export async function collectWheels() {
  rmSync(OFFLINE_WHEELS, { recursive: true, force: true })
  await buildWheel(OFFLINE_WHEELS)
  run(join(cache, 'uv/bin/pip'), ['download', '-r', NODE_PIN, '--dest', OFFLINE_WHEELS])
}
