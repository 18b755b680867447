/** Rewrites `env_vars`, so that each variable of an earlier release's shared secret declares an entry of its own. */
import { plenum } from '../../../base/findings/command-line.ts'
import type { Json } from '../../../base/sensitive/index.ts'
import { writtenPlaces } from '../../../core/entries/declarations.ts'
import { FileEdits } from '../../../core/entries/file-edits.ts'
import { silent } from '../../../core/runtime/observer.ts'
import { requireCurrentWiring } from '../../../core/runtime/old-wiring.ts'
import { type OpenHub, openHub, reopenHub, shown } from '../../../core/runtime/open-hub.ts'
import { envVarPath } from '../../../hub/edit/declaration-path.ts'
import { setValues } from '../../../hub/edit/yaml-edit.ts'
import { type DeclaredEntry, setValue, writtenAt } from '../../../hub/index.ts'
import type { UpgradeContext, UpgradeStep } from '../migration.ts'
import { isSplittable, splitLines } from './lines.ts'

export async function splitDeclarations({ options }: UpgradeContext): Promise<UpgradeStep | undefined> {
  const open = openHub(options, silent, 'unchecked')
  requireCurrentWiring(open)
  const { edits, holders } = draft(open)
  if (holders.length === 0) return undefined
  const files = edits.paths.map((path) => shown(path)).join(', ')
  return {
    changes: [`declare each variable of ${holders.map(({ id }) => id).join(', ')} as an entry of its own in ${files}`],
    async run() {
      draft(reopenHub(open, 'unchecked')).edits.write()
      const others = [...open.hub.environments.keys()].filter((name) => name !== open.environment)
      return [
        `Commit ${files}.`,
        ...others.map((name) => `Run ${plenum('upgrade', name)} to move that environment's variables.`),
      ]
    },
  }
}

function draft(open: OpenHub): { edits: FileEdits; holders: DeclaredEntry[] } {
  const edits = new FileEdits(open)
  const hubs = [open.hub, ...edits.elsewhere().values()]
  const candidates = new Map(
    hubs.flatMap((hub) => hub.entries.flatMap((one) => (one.kind === 'secret' ? [[one.id, one] as const] : []))),
  )
  // An override may leave the secret out, but not change it.
  const holders = [...candidates.values()].filter(({ id }) =>
    hubs.every((hub) =>
      hub.entries.every((one) => one.id !== id || (one.override === undefined && isSplittable(hub, one))),
    ),
  )
  for (const holder of holders) {
    const lines = [...splitLines(holder)]
    const { file, keys } = envVarPath(open.hub, holder.project, '')
    edits.edit(file, (text) =>
      setValues(
        text,
        keys.slice(0, -1),
        lines.map(([name, line]) => [[name], line]),
      ),
    )
    for (const place of writtenPlaces(open, edits, holder)) {
      const excluded = lines.map(([name]): [string[], Json] => [['env_vars', name], null])
      if (place.environment !== undefined)
        edits.edit(place.file, (text) => setValues(text, place.keys.slice(0, -2), excluded))
      edits.edit(place.file, (text) => withoutKey(text, place.keys))
    }
  }
  edits.result()
  return { edits, holders }
}

/** The key `secrets` goes with its last secret. */
function withoutKey(text: string, keys: readonly string[]): string {
  const isLast = Object.keys(writtenAt(text, keys.slice(0, -1)) ?? {}).length === 1
  return setValue(text, isLast ? keys.slice(0, -1) : keys, undefined)
}
