/**
 * Suggests replacements for an unknown command or option. Most suggestions translate a name from Airflow, Vault,
 * Terraform, Doppler or Infisical to Plenum's equivalent. Pure.
 */
import { nearestWord } from '../airflow/index.ts'

/** A command with its subcommands. */
export interface CommandTree {
  readonly name: string
  readonly commands?: readonly CommandTree[]
}

/**
 * Each row has the name of a Plenum command or option, followed by its synonyms in other tools, separated by spaces. A
 * name may appear in several rows.
 */
type Synonyms = readonly (readonly [ours: string, theirs: string])[]

export const COMMAND_SYNONYMS: Synonyms = [
  ['init', 'setup configure bootstrap new'],
  ['add', 'create new'],
  ['test', 'ping check'],
  ['status', 'info health state ps'],
  ['doctor', 'scan lint check'],
  ['login', 'signin auth token'],
  ['logout', 'signout'],
  ['whoami', 'me'],
  ['list', 'ls search find projects'],
  ['show', 'get read view describe inspect cat'],
  ['set', 'put write update patch unset'],
  ['remove', 'rm delete del destroy'],
  ['rename', 'mv move'],
  ['history', 'log logs versions activity'],
  ['restore', 'rollback revert undo undelete'],
  ['ui', 'open dashboard web'],
  ['plan', 'diff preview validate'],
  ['apply', 'deploy push'],
  ['up', 'start serve restart'],
  ['down', 'stop destroy'],
  ['import', 'upload load'],
  ['export', 'download pull dump'],
  ['promote', 'cp copy'],
  ['env', 'output'],
  ['people', 'user users team'],
  ['access', 'policy'],
  ['backup', 'snapshot'],
  ['cluster', 'operator'],
]

/** Nouns that other tools put before the verb: `connections add`, `secrets get`, `kv put`. */
const NOUNS: Synonyms = [
  ['connection', 'connections connection conn conns'],
  ['variable', 'variables variable var vars'],
  ['secret', 'secrets secret kv'],
]

const AIRFLOW_COMMANDS: ReadonlySet<string> = new Set([
  'standalone',
  'dags',
  'tasks',
  'scheduler',
  'webserver',
  'api-server',
  'db',
])

const OPTION_SYNONYMS: Synonyms = [
  ['--yes', 'f force auto-approve confirm non-interactive no-input'],
  ['--detach', 'd daemon background'],
  ['--login', 'u user username conn-login'],
  ['--password-stdin', 'password pass conn-password'],
  ['--database', 'db dbname'],
  ['--type', 'conn-type'],
  ['--host', 'hostname conn-host'],
  ['--port', 'p conn-port'],
  ['--schema', 'conn-schema'],
  ['--extra', 'conn-extra'],
  ['--description', 'conn-description'],
  ['--uri', 'url conn-uri conn-json'],
  ['--from-file', 'f file'],
  ['--reveal', 'plain raw field'],
  ['--project', 'p team'],
  ['--environment', 'c config stage workspace'],
  ['--hub', 'chdir dir'],
  ['--exit-code', 'detailed-exitcode'],
  ['--json', 'o output format'],
  ['--quiet', 'silent'],
  ['--debug', 'v verbose'],
]

/**
 * Returns the command lines that the user may have meant, without the leading `plenum`. For `plenum backup lst --json`,
 * `above` is `['backup']`, `commands` lists the subcommands of `backup`, and `words` starts with `lst`.
 */
export function suggestCommands(
  above: readonly string[],
  commands: readonly CommandTree[],
  words: readonly string[],
): string[] {
  const [word = '', next = ''] = words.map((one) => one.toLowerCase())
  const names = commands.map(({ name }) => name)
  if (AIRFLOW_COMMANDS.has(word) && ['', 'airflow'].includes(above.join(' '))) return [`run -- airflow ${word}`]
  if (above.length === 0 && word === 'version') return ['--version']
  const [noun] = above.length === 0 ? lookupSynonym(NOUNS, word) : []
  if (noun !== undefined) {
    const verbs = names.includes(next) ? [next] : lookupSynonym(COMMAND_SYNONYMS, next)
    return (verbs.length > 0 ? verbs : ['list', 'add']).map((verb) => (verb === 'add' ? `add ${noun}` : verb))
  }
  const synonyms = lookupSynonym([...COMMAND_SYNONYMS, ...NOUNS], word).filter((name) => names.includes(name))
  const deeper = commands.flatMap(({ name, commands: below = [] }) =>
    below.some((one) => one.name === word) ? [`${name} ${word}`] : [],
  )
  const nearest = nearestWord(word, names) ?? names.find((name) => word.length > 2 && name.startsWith(word))
  const found = [synonyms, deeper].find((some) => some.length > 0) ?? (nearest === undefined ? [] : [nearest])
  return found.map((name) => [...above, name].join(' '))
}

/** Treats `flag` as another tool's name for an option, and returns its equivalents in `options`. */
export function suggestOptions(flag: string, options: readonly string[]): string[] {
  return lookupSynonym(OPTION_SYNONYMS, flag.replace(/^-+/, '')).filter((name) => options.includes(name))
}

function lookupSynonym(synonyms: Synonyms, word: string): string[] {
  return synonyms.filter(([, theirs]) => theirs.split(' ').includes(word)).map(([ours]) => ours)
}
