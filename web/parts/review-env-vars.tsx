/** The part of the review that asks which new environment variables are secrets. */
import { type Entry, titleOf } from '../model/entry.ts'

interface MaskProps {
  readonly entries: readonly Entry[]
  /** The IDs of those that are not secret. */
  readonly settings: ReadonlySet<string>
  readonly onSettings: (settings: ReadonlySet<string>) => void
}

export function EnvVarMasks({ entries, settings, onSettings }: MaskProps) {
  if (entries.length === 0) return null
  return (
    <fieldset class="masks">
      <legend>Mask in task logs. Clear the box of a setting, such as a number or a host name.</legend>
      {entries.map((entry) => (
        <label key={entry.id}>
          <input
            type="checkbox"
            checked={!settings.has(entry.id)}
            onChange={() => onSettings(settings.symmetricDifference(new Set([entry.id])))}
          />{' '}
          <code>{titleOf(entry)}</code>
        </label>
      ))}
    </fieldset>
  )
}
