/** Collects every definition of the secrets backend's keyword arguments in chart values. */
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import type { BackendArguments } from '../found.ts'
import type { ChartVariable } from './container-variables.ts'

const KWARGS = 'AIRFLOW__SECRETS__BACKEND_KWARGS'
const FOR_ALL_PODS = /^(?:airflow\.)?(?:env|extraEnv|secret)$/

/**
 * Returns every definition of the secrets backend's kwargs. Searches the chart's `config` section (`options`) and the
 * environment variables whose values are known (`decided`).
 */
export function backendArguments(
  options: ReadonlyMap<string, Sensitive<string>>,
  set: readonly ChartVariable[],
  decided: readonly { readonly given: ChartVariable; readonly value: Sensitive<string> }[],
): BackendArguments[] {
  const isArguments = ({ name }: ChartVariable): boolean => name === KWARGS || name === `${KWARGS}_CMD`
  const of = (name: string, text: Sensitive<string>): BackendArguments => ({
    from: name === KWARGS ? 'value' : 'command',
    text,
  })
  const read = ({ name, value, placed }: ChartVariable): BackendArguments => {
    if (value.kind === 'text') return of(name, value.value)
    const known = decided.find(({ given }) => given.placed === placed)
    if (known !== undefined) return of(name, known.value)
    return { from: 'secret', text: sensitive(value.kind === 'reference' ? value.holder.name : '') }
  }
  const variables = set.filter(isArguments)
  const forAll = variables.filter(({ path }) => FOR_ALL_PODS.test(path))
  const keys = decided.flatMap(({ given }) => (isArguments(given) && given.holder !== undefined ? given : []))
  const configured = [KWARGS, `${KWARGS}_CMD`].flatMap((name) => {
    const text = options.get(name)
    return text === undefined || text.reveal() === '' ? [] : of(name, text)
  })
  // An environment variable overrides the options under `config`. If neither is set, the provider's defaults apply.
  const [option = of(KWARGS, sensitive('{}'))] = configured
  return [...(forAll.length + keys.length > 0 ? [] : [option]), ...[...keys, ...variables].map(read)]
}
