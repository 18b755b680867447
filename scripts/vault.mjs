/** Finds HashiCorp Vault for the tests, and installs conda-forge's build if the machine has none. */
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { delimiter, join } from 'node:path'
import { cache } from './setup.mjs'

const VERSION = '2.0.1'
const folder = join(cache, 'tools', `vault-${VERSION}`)

/** Returns the Vault binary: `PLENUM_TEST_VAULT`, or else `vault` on PATH, or else the copy from `installVault`. */
export function vaultProgram() {
  const onPath = (process.env.PATH ?? '').split(delimiter).map((each) => join(each, 'vault'))
  return process.env.PLENUM_TEST_VAULT ?? onPath.find((file) => existsSync(file)) ?? join(folder, 'bin', 'vault')
}

/** Installs Vault if needed. Returns `undefined` if `vaultProgram()` exists, otherwise an error message. */
export function installVault() {
  if (existsSync(vaultProgram())) return undefined
  if (process.env.PLENUM_TEST_VAULT !== undefined)
    return `PLENUM_TEST_VAULT names ${vaultProgram()}, which does not exist`
  const args = ['create', '-y', '-q', '-p', folder, '-c', 'conda-forge', `vault=${VERSION}`]
  const { error, status, stderr } = spawnSync('micromamba', args, { encoding: 'utf8' })
  if (error !== undefined) return 'needs HashiCorp Vault as `vault` on PATH, or micromamba to install it'
  return status === 0 ? undefined : `micromamba cannot install Vault ${VERSION}: ${stderr.trim().split('\n').at(-1)}`
}
