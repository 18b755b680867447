/** Backups of the OpenBao service, on a real engine. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { generateX25519Identity, identityToRecipient } from 'age-encryption'
import { expect, it, onTestFinished } from 'vitest'
import { newSealKey } from '../../src/core/runtime/service/login.ts'
import { withScratchContainer } from '../../src/features/backup/scratch-container.ts'
import { NO_COMPOSE } from './engine.helper.ts'
import { userWith } from './user.helper.ts'

it('restores a lost store with the command that the error offers, and reapplies later removals', async ({ skip }) => {
  skip(NO_COMPOSE !== undefined, NO_COMPOSE)
  const user = userWith(join(import.meta.dirname, 'service-project'), `backup-${Date.now()}`)
  onTestFinished(() => user.remove())
  const identity = await generateX25519Identity()
  await user.run(`echo ${identity} >KEY_FILE
    AIRFLOW_VAR_TIDE=high plenum up
    for id in kept removed; do echo made-up | plenum add variable $id --yes; done
    plenum backup --to ~/safe --recipient ${await identityToRecipient(identity)} --prove
    plenum remove removed --yes
    rm -r .plenum ~/.local/share/plenum ~/safe/*.revocations.json`)

  const [offered] = /plenum backup restore[^`]+/.exec((await user.run('! plenum list')).stderr) ?? []
  const restored = JSON.parse((await user.run(`${offered} --yes --json`)).stdout)
  expect(restored).toMatchObject({ outcome: 'restored', unfinished: null, shutOut: [{ state: 'shut out' }] })

  await user.run('plenum up && docker compose up -d reader')
  const read = (id: string) => user.run(`docker compose exec -T reader python - ${id} <variable.py`)
  expect((await read('kept')).stdout).toBe('made-up\n')
  await expect(read('removed')).rejects.toThrow(/NoneType|Forbidden/)
})

it('restores a fresh clone in an empty home folder from the backup and its private key', async ({ skip }) => {
  skip(NO_COMPOSE !== undefined, NO_COMPOSE)
  const user = userWith(join(import.meta.dirname, 'service-project'), `laptop-${Date.now()}`)
  onTestFinished(() => user.remove())
  await user.run(`AIRFLOW_VAR_TIDE=high plenum up
    echo made-up | plenum add variable kept --yes
    plenum backup --to ~/safe --new-key ~/backup.key
    if grep -rF "$(cat ~/.config/plenum/services/*/server/seal.key)" ~/safe; then exit 1; fi
    plenum down; docker compose down
    rm -r .plenum ~/.local/share/plenum ~/.config/plenum
    plenum backup restore --from ~/safe --identity ~/backup.key --yes
    plenum up --detach; docker compose up -d --force-recreate reader`)
  expect((await user.run('docker compose exec -T reader python - kept <variable.py')).stdout).toBe('made-up\n')
})

it('gives the temporary server no network and no host folder, and hides its key from Docker', async ({ skip }) => {
  skip(NO_COMPOSE !== undefined, NO_COMPOSE)
  const docker = (...args: string[]) => execFileSync('docker', args, { encoding: 'utf8' })
  const key = newSealKey()
  const engine = { program: 'docker', env: process.env }
  const inspected = await withScratchContainer(engine, key, async ({ name }) => docker('inspect', name))
  const [{ Id, HostConfig, Mounts }] = JSON.parse(inspected)
  expect(HostConfig).toMatchObject({ NetworkMode: 'none', ReadonlyRootfs: true, CapDrop: ['ALL'] })
  expect(Mounts).not.toContainEqual(expect.objectContaining({ Type: 'bind' }))
  expect(inspected).not.toContain(key.reveal())
  expect(docker('ps', '--all', '--quiet', `--filter=id=${Id}`)).toBe('')
})
