/**
 * Corrects mistakes in settings, such as a misspelt option or an unescaped `$`. Only `plenum doctor --fix` makes these
 * edits. `plenum adopt` skips them, because it writes its own backend settings and must import values exactly as
 * Airflow sees them. Pure.
 */
import { linesOf } from '../../../../sources/clean-up/text-edit.ts'
import type { FilePosition } from '../../../../base/findings/index.ts'
import { NotEditable } from '../../../../hub/index.ts'
import type { Draft } from '../../model/draft.ts'
import { onlyValue } from './fixes.ts'
import { formatOf, setSetting } from '../../model/settings.ts'
import { SharedYaml } from '../../model/shared-yaml.ts'

/** Returns the correct name of a misspelt backend option, if `name` is off by only an `S` or an underscore. */
export function intendedOption(name: string): string | undefined {
  const [all, kwargs] = /^AIRFLOW_+SECRETS?_+BACKENDS?(_*KWARGS?)?$/.exec(name) ?? []
  const meant = `AIRFLOW__SECRETS__BACKEND${kwargs === undefined ? '' : '_KWARGS'}`
  return all === undefined || name === meant ? undefined : meant
}

/**
 * Corrects the option's name on the given line, whether it is written as an environment variable or as an option in the
 * `secrets` section.
 */
export function respelt(text: string, line: number, name: string, meant: string): string {
  const option = (whole: string): string => whole.replace('AIRFLOW__SECRETS__', '').toLowerCase()
  const written = new RegExp(String.raw`\b(?:${name}\b|${option(name)}(?=\s*[=:]))`)
  return linesOf(text)
    .map((one, index) =>
      index === line - 1 ? one.replace(written, (old) => (old === name ? meant : option(meant))) : one,
    )
    .join('')
}

/**
 * Escapes `$` in a password. An unescaped `$` is expanded as a variable, which truncates the password.
 * @throws {NotEditable} if the `$` may be an intentional variable reference, or if a service may already use the
 * truncated password
 */
export function escapeDollar(
  draft: Draft,
  { file }: FilePosition,
  id: string,
  composeFiles: readonly string[],
  airflow: readonly string[],
): void {
  const value = onlyValue(draft, file, id)
  const isEnv = formatOf(file) === 'env'
  const words = value.replaceAll('$$', '').match(/\$\w+/g) ?? []
  if (words.length === 0) return
  // Check the raw line, because the env file parser has already expanded `${NAME}`.
  const hasBraces = isEnv && linesOf(draft.read(file)).some((line) => line.includes(id) && line.includes('${'))
  const isVariable = (word: string): boolean => /^\$[A-Z_][A-Z\d_]+$/.test(word) || draft.variable(word.slice(1)) !== ''
  if (hasBraces || /\$[{$]|(?:^|[:/@"=])\$/.test(value) || words.some(isVariable))
    throw new NotEditable(`a $ in ${id} may be an intentional variable reference`)
  // A database container may have been initialised with the same truncated password, and would keep it. Escaping the
  // `$` would then give Airflow a password that the database rejects.
  const sharing = linesOf(draft.read(file)).filter((line) => words.some((word) => line.includes(word)))
  const isShared = composeFiles.some((compose) => {
    const yaml = new SharedYaml(draft.read(compose))
    const others = yaml.keysAt(['services']).filter((name) => !airflow.includes(name))
    const text = JSON.stringify(others.map((name) => yaml.at(['services', name])))
    return [id, ...words, ...(isEnv ? ['"env_file"'] : [])].some((one) => text.includes(one))
  })
  if (isShared || sharing.length > 1 || /^(?:AIRFLOW__|_AIRFLOW_)/.test(id))
    throw new NotEditable(
      `an unescaped $ truncates the value of ${id}, and a service may already have been initialized with the truncated value`,
    )
  setSetting(draft, file, id, isEnv ? value : value.replaceAll('$', '$$$$'))
}

/**
 * Declares the connection as `external`, so that `plenum apply` does not write it. Only the connection's type is known,
 * and such an incomplete entry in Vault would override the real connection in Airflow's database.
 */
export function declareConnection(draft: Draft, { file }: FilePosition, id: string, hubFile: string): void {
  const yaml = new SharedYaml(draft.read(hubFile))
  const projects = yaml.keysAt(['projects'])
  const [project, another] = projects.filter((name) => projects.length === 1 || file.split(/[/.]/).includes(name))
  if (project === undefined || another !== undefined)
    throw new NotEditable(`cannot determine which project ${id} belongs to`)
  yaml.set(['projects', project, 'connections', id], { external: true })
  draft.write(hubFile, yaml.text)
  draft.remarks.push({ where: hubFile, text: `${id} has no value yet; import it, or add its fields to this file` })
}
