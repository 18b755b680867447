/** Deletes the keys of plenum.yaml whose features are gone, in every environment. */
import { FileEdits } from '../../core/entries/file-edits.ts'
import { silent } from '../../core/runtime/observer.ts'
import { type OpenHub, openHub, reopenHub, shown } from '../../core/runtime/open-hub.ts'
import { setValue } from '../../hub/index.ts'
import type { UpgradeContext, UpgradeStep } from './migration.ts'

export async function deleteRemovedKeys({ options }: UpgradeContext): Promise<UpgradeStep | undefined> {
  const open = openHub({ ...options, isUpgrading: true }, silent, 'unchecked')
  const { removedKeys = [] } = open.hub
  if (removedKeys.length === 0) return undefined
  // A file that cannot be edited stops the upgrade before its plan is shown.
  withoutKeys(open)
  const file = shown(open.hub.file)
  return {
    changes: removedKeys.map(({ keys, rest }) => `${rest ? 'update' : 'remove'} ${keys.join('.')} in ${file}`),
    async run() {
      withoutKeys(reopenHub(open, 'unchecked')).write()
      return [`Commit ${file}.`]
    },
  }
}

function withoutKeys(open: OpenHub): FileEdits {
  const edits = new FileEdits(open)
  for (const { keys, rest } of open.hub.removedKeys ?? [])
    edits.edit(open.hub.file, (text) => setValue(text, keys, rest))
  edits.result()
  return edits
}
