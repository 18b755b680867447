/** The history of an entry: who wrote or deleted each version, when, and which fields changed. */
import type { VersionView } from '../../src/features/ui/routes/entry.ts'
import { parameter } from '../address.ts'
import { timeText } from '../format.ts'
import { Button } from '../parts/controls.tsx'
import { Ago, CollapsibleList, Section } from './entry-section.tsx'
interface HistoryProps {
  readonly history: readonly VersionView[]
  readonly onRestore: ((version: number) => void) | undefined
}

export function EntryHistory({ history, onRestore }: HistoryProps) {
  const linked = Number(parameter('version'))
  const events = history.flatMap(({ version, state, by, at, how, copied, deletion }) => [
    ...(deletion
      ? [
          <li key={-version} class="event">
            <span class="quiet">v{version}</span>
            <span class="warn">{deletion.by ? `Deleted by ${deletion.by}` : 'Deleted or expired'}</span>
            <Ago at={deletion.at} />
            <span class="quiet detail">{deletion.how || 'no record'}</span>
          </li>,
        ]
      : []),
    <li key={version} class="event" aria-current={linked === version}>
      <span class="quiet">v{version}</span>
      <span>{by || 'Unknown'}</span>
      <Ago at={at} />
      <span class="quiet detail">
        {how || 'no record'}
        {(state === 'deleted' || state === 'destroyed') && ` (version ${state})`}
        {copied && (
          <div>
            copied by {copied.by || 'unknown'} via {copied.how || 'unknown'}, {timeText(copied.at)}
          </div>
        )}
      </span>
      {onRestore && state === 'kept' && (
        <Button look="link" label={`Restore version ${version}`} onClick={() => onRestore(version)}>
          Restore
        </Button>
      )}
    </li>,
  ])
  return (
    <Section title="History">
      <CollapsibleList items={events} isOpen={linked > 0} />
      {history.some(({ how }) => how === '') && (
        <small>
          Versions marked “no record” were written outside Plenum or by an older release. See Vault’s audit log for
          details.
        </small>
      )}
    </Section>
  )
}
