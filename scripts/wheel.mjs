/** Builds and installs the wheel, for a release, the benchmark and the tests. */
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { runUv } from './python.mjs'
import { cache } from './setup.mjs'

export const HOST_WHEEL_FOLDER = join(cache, 'wheels')

/** Builds the Python package in `source`. By default, that is the command's wheel for this machine. */
export async function buildWheel(folder, { source = '.', platform = '' } = {}) {
  const options = ['--wheel', '--no-create-gitignore', '--out-dir', folder]
  await runUv(['build', ...options, source], { PLENUM_WHEEL_PLATFORM: platform })
}

/** Builds the wheel into an empty folder, and installs it in a virtual environment there. */
export async function installWheel(folder, { source, pipArgs = [] } = {}) {
  await buildWheel(folder, { source })
  const [wheel] = readdirSync(folder).map((name) => join(folder, name))
  const venv = join(folder, 'venv')
  await runUv(['venv', venv])
  await runUv(['pip', 'install', '--python', venv, wheel, ...pipArgs])
  return { wheel, venv, program: join(venv, 'bin/plenum') }
}

/** Builds the wheel that the test hosts install. */
export async function buildHostWheel() {
  rmSync(HOST_WHEEL_FOLDER, { recursive: true, force: true })
  await buildWheel(HOST_WHEEL_FOLDER)
}
