/**
 * The edits that only `doctor --fix` makes: they bring into effect what the author meant. Adopt leaves them out, because
 * it writes the backend's settings itself, and has to carry values over as Airflow has them. Pure.
 */
import { linesOf } from '../../../sources/clean-up/text-edit.ts'
import type { FilePlace } from '../../../base/findings/index.ts'
import { NotEditable } from '../../../hub/index.ts'
import type { Draft } from './draft.ts'
import { onlyValue } from './fixes.ts'
import { formatOf, setSetting } from './settings.ts'
import { SharedYaml } from './shared-yaml.ts'

/** The option that `name` is but for an S or an underscore. */
export function meantOption(name: string): string | undefined {
  const [all, kwargs] = /^AIRFLOW_+SECRETS?_+BACKENDS?(_*KWARGS?)?$/.exec(name) ?? []
  const meant = `AIRFLOW__SECRETS__BACKEND${kwargs === undefined ? '' : '_KWARGS'}`
  return all === undefined || name === meant ? undefined : meant
}

/** Changes the name alone, as a variable or as an option of the section `secrets`. */
export function respelt(text: string, line: number, name: string, meant: string): string {
  const option = (whole: string): string => whole.replace('AIRFLOW__SECRETS__', '').toLowerCase()
  const written = new RegExp(String.raw`\b(?:${name}\b|${option(name)}(?=\s*[=:]))`)
  return linesOf(text)
    .map((one, index) =>
      index === line - 1 ? one.replace(written, (old) => (old === name ? meant : option(meant))) : one,
    )
    .join('')
}

/** @throws {NotEditable} where a `$` may be meant as a variable, or the shortened password may be the one that works. */
export function keepDollar(
  draft: Draft,
  { file }: FilePlace,
  id: string,
  composeFiles: readonly string[],
  airflow: readonly string[],
): void {
  const value = onlyValue(draft, file, id)
  const isEnv = formatOf(file) === 'env'
  const words = value.replaceAll('$$', '').match(/\$\w+/g) ?? []
  if (words.length === 0) return
  // The reader of env files has filled in `${NAME}` already.
  const hasBraces = isEnv && linesOf(draft.read(file)).some((line) => line.includes(id) && line.includes('${'))
  const isVariable = (word: string): boolean => /^\$[A-Z_][A-Z\d_]+$/.test(word) || draft.variable(word.slice(1)) !== ''
  if (hasBraces || /\$[{$]|(?:^|[:/@"=])\$/.test(value) || words.some(isVariable))
    throw new NotEditable(`a $ in ${id} may be meant as a variable`)
  // A database keeps the password of its first start, which Airflow has then sent shortened in the same way.
  const sharing = linesOf(draft.read(file)).filter((line) => words.some((word) => line.includes(word)))
  const isShared = composeFiles.some((compose) => {
    const yaml = new SharedYaml(draft.read(compose))
    const others = yaml.keysAt(['services']).filter((name) => !airflow.includes(name))
    const text = JSON.stringify(others.map((name) => yaml.at(['services', name])))
    return [id, ...words, ...(isEnv ? ['"env_file"'] : [])].some((one) => text.includes(one))
  })
  if (isShared || sharing.length > 1 || /^(?:AIRFLOW__|_AIRFLOW_)/.test(id))
    throw new NotEditable(`a service may have been set up with the shortened ${id}`)
  setSetting(draft, file, id, isEnv ? value : value.replaceAll('$', '$$$$'))
}

/** As `external`: an entry with a type alone would be written to Vault, and hide a row of Airflow's database. */
export function declareConnection(draft: Draft, { file }: FilePlace, id: string, hubFile: string): void {
  const yaml = new SharedYaml(draft.read(hubFile))
  const projects = yaml.keysAt(['projects'])
  const [project, another] = projects.filter((name) => projects.length === 1 || file.split(/[/.]/).includes(name))
  if (project === undefined || another !== undefined)
    throw new NotEditable(`nothing shows which project ${id} belongs to`)
  yaml.set(['projects', project, 'connections', id], { external: true })
  draft.write(hubFile, yaml.text)
  draft.remarks.push({ where: hubFile, text: `${id} has no value yet: import it, or write its fields there` })
}
