/**
 * Adds `-e` and `--hub` to the commands that messages name, such as `plenum apply`, if the user has chosen another hub
 * or environment. Without them, whoever copies such a command would change the wrong Vault. Pure.
 */
import { shellQuote } from './shell-quote.ts'

interface Chosen {
  readonly hub?: string | undefined
  readonly environment: string
}

/** The commands that are left out need no hub, or name their environments themselves. */
const CALL = /`(plenum (?!(?:server|doctor|promote|compare|completion|complete|help)\b)[a-z][^`]*)`/g

export function callsOfHub({ hub, environment }: Chosen): (text: string) => string {
  const ofEnvironment = environment === 'dev' ? '' : ` -e ${shellQuote(environment)}`
  const ofHub = hub === undefined ? '' : ` --hub ${shellQuote(hub)}`
  if (ofEnvironment + ofHub === '') return (text) => text
  return (text) =>
    text.replaceAll(CALL, (whole: string, call: string) => {
      if (call.includes('--help')) return whole
      // A command that names an environment already keeps it. What follows `--` belongs to another program.
      const [, own = '', program = ''] = /^(.*?)( --(?: .*)?)?$/s.exec(call) ?? []
      return `\`${own}${own.includes(' -e ') ? '' : ofEnvironment}${ofHub}${program}\``
    })
}
