/** The parts of the service's backups that need no container. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { writeDurably } from '../../../src/base/system/private-files.ts'
import { carryBackupRecords } from '../../../src/core/backups/carry-records.ts'
import { folderDestination } from '../../../src/core/backups/folder.ts'
import { readKnownDestinations, rememberDestination } from '../../../src/core/backups/known-destinations.ts'
import { newEvent } from '../../../src/core/backups/revocation-events.ts'
import { addToLocalLog, readLocalLog } from '../../../src/core/backups/revocation-log.ts'
import { findStored } from '../../../src/core/backups/stored.ts'
import { servicePaths } from '../../../src/core/runtime/service/store.ts'
import { serviceKeyOf } from '../../../src/features/backup/service-key.ts'
import { backupsOf } from '../../support/backup.helper.ts'
import { goodPlace, useGoodPlace } from '../../support/hub-place.helper.ts'

useGoodPlace()

it("finds a stored backup's key among this machine's stores, and accepts no other", async () => {
  const hub = (await backupsOf(goodPlace())).open()
  const place = folderDestination(join(import.meta.dirname, '../../vectors/backup'))
  const backup = await findStored(place, 'demo-service-20261225T035236.064Z')
  const [other, own] = ['1', '2'].map((id) => servicePaths(hub.config, id).sealKey)
  const keyOf = async (seal?: string) => serviceKeyOf(hub, { backup }, { seal }).reveal()
  writeDurably(other, 'b'.repeat(64))
  await expect(keyOf()).rejects.toMatchObject({ code: 'key-file-missing' })
  writeDurably(own, `${'a'.repeat(64)}\n`)
  expect(await keyOf()).toBe('a'.repeat(64))
  await expect(keyOf(other)).rejects.toMatchObject({ code: 'key-file-wrong-store' })
})

it('keeps destinations and revocations through a move to the service and the loss of .plenum', async () => {
  const embedded = (await backupsOf(goodPlace())).open()
  const service = { ...embedded, target: { kind: 'service', containers: true } } as const
  const events = [newEvent({ kind: 'revoked', name: 'role:ci' }, 1, Buffer.alloc(8))]
  addToLocalLog(embedded, events)
  for (const address of ['/older', '/newer']) rememberDestination(embedded, { address })
  carryBackupRecords(embedded, service)
  rmSync(embedded.run.path, { recursive: true })
  expect(readKnownDestinations(service)).toEqual([{ address: '/newer' }, { address: '/older' }])
  expect(readLocalLog(service)).toEqual(events)
})
