/** Simulation steps that involve time: advancing the clock, taking backups and restoring them. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { Values, servedIn } from './model.helper.ts'
import type { Kind } from './step.helper.ts'
import { ENTRIES, lacking, mustSucceed, only } from './value-steps.helper.ts'

const FROM = '-e prod --from ~/backups --identity ~/backup.key --shares ~/shares --yes'

export const TIME_STEPS: Readonly<Record<string, Kind>> = {
  clock: {
    weight: 7,
    writes: 0,
    simulatedOnly: "a real server's clock cannot be moved",
    plan({ world, choose, note }) {
      const days = choose([1, 7, 20, 35, 45])
      world.pass(days * 86_400_000)
      note(`${days} days pass`)
      return []
    },
  },

  backup: {
    weight: 4,
    writes: 2,
    onHost: true,
    plan: ({ at, world, oracle, backups }) => [
      {
        at,
        as: 'admin',
        line: 'backup -e prod --to ~/backups --recipient ~/backup.pub --shares ~/shares',
        after({ output }, isDone) {
          const names = readdirSync(join(world.folder, 'backups')).map((file) => file.replace('.snap.age', ''))
          const name = names.toSorted().findLast((one) => output.includes(one))
          const { prod, staging } = oracle.values
          if (isDone && name !== undefined)
            backups.push({
              name,
              values: new Values(prod.contents, prod),
              staging: new Values(staging.contents, staging),
              restoreSharing: oracle.access.saveSharing(),
            })
        },
        unfinished: mustSucceed,
      },
    ],
  },

  'backup restore --entry': {
    weight: 3,
    writes: 3,
    plan({ at, oracle, backups, choose, entry: chooseEntry }) {
      if (backups.length === 0) return []
      const { name, values } = choose(backups)
      const entry = chooseEntry(ENTRIES)
      const value = values.secret(entry.path)
      return [
        {
          at,
          line: `backup restore ${name} --entry ${entry.id} ${FROM}`,
          // The backup may have the entry in another team's folder.
          orders: (changed, secret) =>
            only(entry, value)(changed, secret) ||
            (changed === entry.name &&
              servedIn(values.contents).some((one) => one.id === entry.id && one.secret === secret)),
          reverts: [entry.name],
          copiesHistoryOf: 'prod',
          restores: value,
          after: () => oracle.access.expectRevokedAgain(),
          unfinished: () => (value === undefined ? [] : lacking(oracle, 'prod', entry, value)),
        },
      ]
    },
  },

  'backup restore': {
    weight: 2,
    writes: 5,
    onHost: true,
    plan({ at, oracle, backups, choose }) {
      if (backups.length === 0) return []
      const { name, values, staging, restoreSharing } = choose(backups)
      return [
        {
          at,
          as: 'admin',
          line: `backup restore ${name} --overwrite --recipient ~/backup.pub ${FROM}`,
          replacesVault() {
            oracle.values.prod = new Values(values.contents, values)
            oracle.values.staging = new Values(staging.contents, staging)
            restoreSharing()
          },
          after: () => oracle.access.expectRevokedAgain(),
          unfinished: mustSucceed,
        },
      ]
    },
  },
}
