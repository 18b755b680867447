/** A connection or variable that is read while a DAG file loads costs a request each time, unless Vault is never asked for any. */
import type { Rule } from '../rule.ts'
import type { Use } from '../../../../sources/dags/index.ts'

export function dagReadsAtParseTime({ code, kind }: Pick<Rule, 'code'> & Pick<Use, 'kind'>): Rule {
  return {
    code,
    level: 'warning',
    *check({ dags, backends }) {
      const level =
        backends.length > 0 && backends.every(({ kwargs }) => kwargs[`${kind}s_path`] === null) ? 'note' : undefined
      const reads = dags.uses.filter(
        (use) => use.kind === kind && use.atParseTime && (use.how === 'read' || use.isWrapped),
      )
      // The calls of a wrapper have the ids, so the read inside it adds nothing.
      for (const at of reads.some(({ isWrapped }) => isWrapped) ? reads.filter(({ isOpen }) => !isOpen) : reads) {
        const what = at.id === '*' ? `a ${kind}` : `the ${kind} ${at.id}`
        yield { at, id: at.id, level, text: `${at.by} reads ${what} each time that the file is loaded` }
      }
    },
  }
}
