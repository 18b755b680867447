/**
 * Finds connections and variables that are read when a DAG file is parsed. Each read sends a request to Vault, unless
 * the secrets backend is configured to skip connections or variables.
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
      // If the lookup is inside a wrapper function, report the calls to that function instead. Only the calls contain
      // the actual ids.
      for (const at of reads.some(({ isWrapped }) => isWrapped) ? reads.filter(({ isOpen }) => !isOpen) : reads) {
        const what = at.id === '*' ? `a ${kind}` : `the ${kind} ${at.id}`
        yield { at, id: at.id, level, text: `${at.by} reads ${what} every time the file is parsed` }
      }
    },
  }
}
