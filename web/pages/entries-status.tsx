/** Notices that show how recent and how complete the entry list is. */
import { MINUTE, agoText } from '../format.ts'
import { useNow } from '../parts/hooks.ts'
import { Notices } from '../parts/notices.tsx'
import { isPublishing } from '../vault/publishing.ts'
import type { Column } from './entries-rows.ts'

/** The age of the DAG usage and rotation data is shown only for the selected environment, `env`. */
export function Ages({ columns, env }: { columns: readonly Column[]; env: string }) {
  const now = useNow(MINUTE)
  const ages = columns.flatMap(({ env: where, value }) =>
    value ? { where, text: agoText(now - (value.asOf ?? value.readAt)) } : [],
  )
  const publishedAt = columns.find((column) => column.env === env)?.value?.publishedAt
  const isSame = ages.every(({ text }) => text === ages[0]?.text)
  return (
    <span>
      Versions as of {isSame ? ages[0]?.text : ages.map(({ where, text }) => `${text} in ${where}`).join(', ')}
      {publishedAt !== undefined && ` · DAG usage and rotation status as of ${agoText(now - publishedAt)}`}
    </span>
  )
}

export function ListNotices({ columns }: { columns: readonly Column[] }) {
  // The notices about missing indexes are about to become untrue.
  if (isPublishing()) return null
  return <>{columns.map(({ env, value }) => value && <Notices key={env} texts={value.notices} />)}</>
}
