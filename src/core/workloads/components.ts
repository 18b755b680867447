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
export const SUBCOMMANDS: string = [...BY_SUBCOMMAND.keys()].map((word) => `${word}?`).join('|')
const COMMAND = new RegExp(String.raw`(?<![\w-])airflow[\s\\]+(?:(?:celery|edge)\s+)?(${SUBCOMMANDS})\b`, 'g')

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
  return [...BY_SUBCOMMAND].find(([word]) => name.replaceAll('_', '-').includes(word))?.[1]
}
