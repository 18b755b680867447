/** The part of the review that asks which new environment variables are secrets. */
import type { EntryName } from '../../src/features/ui/routes/action.ts'
import { titleOf } from '../model/entry.ts'

interface MaskProps {
  readonly entries: readonly EntryName[]
  /** The IDs of those that are not secret. */
  readonly settings: ReadonlySet<string>
  readonly onToggle: (id: string) => void
}

export function EnvVarMasks({ entries, settings, onToggle }: MaskProps) {
  if (entries.length === 0) return null
  return (
    <fieldset class="masks">
      <legend>Mask in task logs. Clear the box of a setting, such as a number or a host name.</legend>
      {entries.map((entry) => (
        <label key={entry.id}>
          <input type="checkbox" checked={!settings.has(entry.id)} onChange={() => onToggle(entry.id)} />{' '}
          <code>{titleOf(entry)}</code>
        </label>
      ))}
    </fieldset>
  )
}
