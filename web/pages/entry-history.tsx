/** The history of an entry: who wrote or deleted each version, when, and which fields changed. */
import { describeFields, describeVia } from '../../src/hub/formats/change-authors.ts'
import { parameter } from '../address.ts'
import type { History, Version, Written } from '../model/entry.ts'
import { Button } from '../parts/controls.tsx'
import { timeText } from '../format.ts'
import { Ago, CollapsibleList, Section } from './entry-section.tsx'

interface HistoryProps {
  readonly history: History
  readonly onRestore: ((version: number) => void) | undefined
}

export function EntryHistory({ history, onRestore }: HistoryProps) {
  const { versions } = history
  const linked = Number(parameter('version'))
  const events = versions.flatMap((version, index) => [
    // Show a deletion only if it happened before the next version was written. Deleting an older version does not
    // affect clients.
    ...(version.deletion && version.deletion.at <= (versions[index - 1]?.at ?? Number.POSITIVE_INFINITY)
      ? [<Deletion key={-version.number} number={version.number} {...version.deletion} />]
      : []),
    <Change
      key={version.number}
      version={version}
      isLinked={linked === version.number}
      onRestore={version.state === 'there' && version.number < history.number ? onRestore : undefined}
    />,
  ])
  return (
    <Section title="History">
      <CollapsibleList items={events} isOpen={linked > 0} />
      {versions.some((version) => (version.origin ?? version).reported === undefined) && (
        <small>
          Versions marked “no record” were written outside Plenum or by an older release. See Vault’s audit log for
          details.
        </small>
      )}
    </Section>
  )
}

function Change({
  version,
  isLinked,
  onRestore,
}: { version: Version; isLinked: boolean } & Pick<HistoryProps, 'onRestore'>) {
  const { number, state, origin } = version
  const { by = 'Unknown', at, reported } = origin ?? version
  const change = reported
    ? [describeVia(reported), describeFields(reported, 4)].filter(Boolean).join(': ')
    : 'no record'
  return (
    <li class="event" aria-current={isLinked}>
      <span class="quiet">v{number}</span>
      <span>{by}</span>
      <Ago at={at} />
      <span class="quiet detail">
        {change}
        {state !== 'there' && ` (version ${state})`}
        {origin && <div>{copyText(version)}</div>}
      </span>
      {onRestore && (
        <Button look="link" label={`Restore version ${number}`} onClick={() => onRestore(number)}>
          Restore
        </Button>
      )}
    </li>
  )
}

function Deletion({ number, by, at, reported }: Written & { number: number }) {
  return (
    <li class="event">
      <span class="quiet">v{number}</span>
      <span class="warn">{by === undefined ? 'Deleted or expired' : `Deleted by ${by}`}</span>
      <Ago at={at} />
      <span class="quiet detail">{reported ? describeVia(reported) : 'no record'}</span>
    </li>
  )
}

function copyText({ at, by = 'unknown', reported = {} }: Written): string {
  return `copied by ${by} via ${describeVia(reported)}, ${timeText(at)}`
}
