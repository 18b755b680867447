/** Lists imported options, such as the Fernet key, under `airflow.options`. Without that, Airflow would not find them. */
import { SENSITIVE_OPTIONS } from '../../../airflow/options.ts'
import { type Observer, warn } from '../../../core/runtime/observer.ts'
import { setValue } from '../../../hub/index.ts'
import type { ImportedEntry } from '../../../sources/read/index.ts'
import type { ImportHub } from '../import-hub.ts'

export function declaringOptions(into: ImportHub, entries: readonly ImportedEntry[], observer: Observer): ImportHub {
  const hub = into.current?.hub
  const options = new Map<string, string>()
  for (const { id, origins } of entries) {
    const [option] = origins.flatMap(({ place }) => (place.kind === 'backend' ? (place.option ?? []) : []))
    if (option === undefined || hub?.airflow.options.has(option) === true) continue
    if ((hub?.environments.size ?? 1) === 1 && SENSITIVE_OPTIONS.has(option)) options.set(id, option)
    else
      warn(
        observer,
        `Airflow reads the option ${option} from its backend, and will not find it in Vault yet`,
        `before you switch, add \`${option}: ${id}\` under airflow.options in plenum.yaml. That applies to every environment`,
      )
  }
  return {
    ...into,
    declaring(additions, ...rest) {
      const declared = into.declaring(additions, ...rest)
      const text = additions.reduce((old, { kind, id }) => {
        const option = kind === 'secret' ? options.get(id) : undefined
        return option === undefined ? old : setValue(old, ['airflow', 'options', option], id)
      }, declared.text)
      if (text === declared.text) return declared
      const { file } = into.found
      const changed = [{ file, before: into.text, text }, ...declared.changed.filter((one) => one.file !== file)]
      return { ...declared, text, changed, hub: declared.reopen(text) }
    },
  }
}
