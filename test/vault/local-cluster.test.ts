/** `plenum cluster up` and `down` with HashiCorp Vault. */
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { planClusterFiles, writeClusterFiles } from '../../src/features/cluster/configure.ts'
import { startRehearsal, stopRehearsal } from '../../src/features/cluster/local-cluster.ts'
import { silent } from '../../src/core/runtime/observer.ts'
import { freeNodes } from '../support/nodes.helper.ts'
import { PROGRAMS } from '../support/real-server.helper.ts'

it('starts and stops a node with the local `vault` binary, and explains how to install it', async () => {
  const base = mkdtempSync(join(tmpdir(), 'plenum-local-'))
  const where = { environment: 'prod', dir: join(base, 'cluster') }
  writeClusterFiles(await planClusterFiles({ ...where, server: 'vault', node: await freeNodes(1) }))
  onTestFinished(async () => {
    await stopRehearsal(where)
    rmSync(base, { recursive: true })
  })
  const up = (env = {}) => startRehearsal({ ...where, processEnv: { PATH: base, ...env } }, silent)

  await expect(up()).rejects.toMatchObject({ code: 'cluster-no-vault' })
  symlinkSync(PROGRAMS.vault, join(base, 'vault'))
  await expect(up({ PLENUM_VAULT: join(base, 'gone') })).rejects.toThrow(/PLENUM_VAULT is set to .*gone/)
  expect((await up()).nodes).toMatchObject([{ name: 'vault-1', changed: true }])
  expect((await up({ PATH: '', PLENUM_VAULT: PROGRAMS.vault })).nodes).toMatchObject([{ changed: false }])
  expect(await stopRehearsal(where)).toMatchObject([{ changed: true }])
})
