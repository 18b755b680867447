/** Warns before a Snowflake connection moves to a key, because its `password` then stops being a password. */
import { envVarsOf } from '../../core/entries/restart-notes.ts'
import { visible } from '../../base/sensitive/index.ts'
import { abridged } from '../../base/text/plural.ts'
import type { Entry } from '../../core/entries/entry.ts'
import type { Session } from '../../core/entries/find.ts'
import { warn } from '../../core/runtime/observer.ts'
import { findDagCode, mayMatchId } from '../uses/index.ts'

export async function warnOfPasswordReaders(session: Session, { id, declared }: Entry): Promise<void> {
  const uses = (await findDagCode(session))?.uses ?? []
  const readers = [
    ...envVarsOf(declared, ['password']).map((name) => `${name} in env_vars`),
    ...uses
      .filter((use) => use.kind === 'connection' && (use.how !== 'named' || use.isWrapped))
      .filter((use) => use.id === id || mayMatchId(use.id, id))
      .map(({ file, line }) => `${file}:${line}`),
  ]
  warn(
    session.observer,
    "after the switch, `password` holds the key's passphrase. SnowflakeHook adapts, but code that logs in with that field itself, such as a dbt profile, WILL FAIL",
    `first make such code use the key if there is one${readers.length === 0 ? '' : `; check ${visible(abridged(readers, 10))}`}`,
  )
}
