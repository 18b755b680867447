/** Recognises Airflow's components in command lines and names. Pure. */
import type { Component } from './workload.ts'

const BY_SUBCOMMAND: ReadonlyMap<string, Component> = new Map([
  ['standalone', 'all'],
  ['worker', 'worker'],
  ['scheduler', 'scheduler'],
  ['triggerer', 'triggerer'],
  ['dag-processor', 'dag-processor'],
  ['api-server', 'api-server'],
  ['webserver', 'api-server'],
])

/**
 * A regular expression for the subcommands that start a component. The last letter is optional, because setproctitle
 * cuts it off the command line when SPT_NOENV is set.
 */
const SUBCOMMANDS = [...BY_SUBCOMMAND.keys()].map((word) => `${word}?`).join('|')
const COMMAND = new RegExp(String.raw`(?<![\w-])airflow[\s\\]+(?:(?:celery|edge)\s+)?(${SUBCOMMANDS})\b`, 'g')

/** The same in a running process. With SPT_NOENV, setproctitle cuts the last character off the command line. */
export const RUNNING_SUBCOMMANDS: string = `${SUBCOMMANDS.replaceAll('|', '?|')}?`

export function componentOfProcess(command: string): Component | undefined {
  const cut = command.trimEnd()
  const whole = [...BY_SUBCOMMAND.keys()].find((word) => cut.endsWith(` ${word.slice(0, -1)}`))
  return componentOfCommand(cut + (whole?.at(-1) ?? ''))
}

/** Returns `all` for a script that starts several components. */
export function componentOfCommand(command: string): Component | undefined {
  const [first, ...others] = new Set(
    [...command.matchAll(COMMAND)].map(
      ([, word = '']) => [...BY_SUBCOMMAND].find(([name]) => name.startsWith(word))?.[1],
    ),
  )
  return others.length > 0 ? 'all' : first
}

export function componentOfName(name: string): Component | undefined {
  return [...BY_SUBCOMMAND].find(([word]) => name.replaceAll(/[-_]/g, '').includes(word.replace('-', '')))?.[1]
}
