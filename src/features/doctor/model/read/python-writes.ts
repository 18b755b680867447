/** Collects the connections and variables that Python code creates, and any passwords in them. */
import type { Use } from '../../../../sources/dags/index.ts'
import type { FileFacts } from '../facts.ts'
import { loginOf } from '../values.ts'

export function readWrites(uses: readonly Use[], read: (path: string) => string | undefined, into: FileFacts): void {
  for (const { kind, id, how, by, isInScript, literal, file, line, column } of uses) {
    if (how !== 'written' || kind === 'environment' || by === 'Variable.delete') continue
    const at = { file, line, column }
    // A write counts as a definition only if it is in a setup script. A value that a task writes is runtime state, not
    // configuration.
    if (isInScript === true && !id.includes('*')) into.definitions.push({ kind, id, store: 'database', at })
    const text = literal && read(literal.file)?.slice(literal.start, literal.end)
    if (text === undefined) continue
    const isUri = kind === 'connection' && text.includes('://')
    into.passwords.push({ id: id === '*' ? `a ${kind}` : id, text: isUri ? loginOf(text).password : text, at })
  }
}
