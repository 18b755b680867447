/** Reads the command out of a unit or cron entry that any release of Plenum generated. Pure. */
import { SYSTEM_PATH } from '../systemd/host.ts'

const CRON_PATH = '/usr/bin:/bin'

export interface UnitCommand {
  readonly folder: string
  /** The PATH that the file sets, or else the scheduler's. */
  readonly path: string
  /** The program and its arguments. */
  readonly words: readonly string[]
}

/** Returns undefined if the text is not in the generated form. */
export function commandOf(text: string): UnitCommand | undefined {
  return /^ExecStart=/m.test(text) ? commandOfService(text) : commandOfCronEntry(text)
}

function commandOfService(text: string): UnitCommand | undefined {
  const values = (key: string): string[] =>
    [...text.matchAll(new RegExp(`^${key}=(.*)$`, 'gm'))].map(([, value = '']) => value.replaceAll('%%', '%'))
  const wordsOf = (line: string): string[] =>
    (line.match(/"(?:\\"|[^"])*"|\S+/g) ?? []).map((word) => word.replace(/^"(.*)"$/, '$1').replaceAll('\\"', '"'))
  const [folder] = values('WorkingDirectory')
  if (folder === undefined) return undefined
  const words = wordsOf(values('ExecStart').at(-1) ?? '')
  return {
    folder,
    path: pathIn(values('Environment').flatMap(wordsOf)) ?? SYSTEM_PATH,
    words: words.map((word, at) => (at === 0 ? word : word.replaceAll('$$', '$'))),
  }
}

function commandOfCronEntry(text: string): UnitCommand | undefined {
  const [, line = ''] = /^[^#\n]*?; cd (.*)$/m.exec(text) ?? []
  const [folder, and, ...rest] = (line.replaceAll('\\%', '%').match(/(?:'[^']*'|"[^"]*"|\\.|[^\s'"\\])+/g) ?? []).map(
    (word) => word.replaceAll(/'([^']*)'|"([^"]*)"|\\(.)/g, '$1$2$3'),
  )
  const start = rest.findIndex((word) => !/^\w+=/.test(word))
  if (folder === undefined || and !== '&&' || start < 0) return undefined
  return { folder, path: pathIn(rest.slice(0, start)) ?? CRON_PATH, words: rest.slice(start) }
}

function pathIn(settings: readonly string[]): string | undefined {
  return settings.findLast((one) => one.startsWith('PATH='))?.slice('PATH='.length)
}
