/**
 * Finds connections and variables that are read when a DAG file is parsed. Each read costs a Vault request, unless the
 * backend has that kind of lookup disabled.
 */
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
      // If a wrapper function does the read, report the calls to the wrapper, because they contain the actual ids. Skip
      // the read inside the wrapper.
      for (const at of reads.some(({ isWrapped }) => isWrapped) ? reads.filter(({ isOpen }) => !isOpen) : reads) {
        const what = at.id === '*' ? `a ${kind}` : `the ${kind} ${at.id}`
        yield { at, id: at.id, level, text: `${at.by} reads ${what} every time the file is parsed` }
      }
    },
  }
}
