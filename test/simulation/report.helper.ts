/** Counts what a simulation did, and formats the counts and any failures. */
import { INVARIANTS } from './invariants.helper.ts'
import type { Failure } from './simulate.helper.ts'

interface Counts {
  ran: number
  /** The number of steps that wrote to Vault or, for steps that must not, had their intended effect. */
  worked: number
  succeeded: number
  cut: number
}

export class Tally {
  readonly kinds: Map<string, Counts> = new Map()
  /**
   * The results of `verify` and `monitor`. `broken`: they failed on a broken hub. `green`: they passed on a working
   * hub. `alerting`: they failed on a working hub.
   */
  readonly health = { broken: 0, green: 0, alerting: 0 }

  of(kind: string): Counts {
    const counts = this.kinds.get(kind) ?? { ran: 0, worked: 0, succeeded: 0, cut: 0 }
    this.kinds.set(kind, counts)
    return counts
  }

  get steps(): number {
    return [...this.kinds.values()].reduce((sum, { ran }) => sum + ran, 0)
  }

  table(): string {
    const rows = [...this.kinds]
      .toSorted(([a], [b]) => a.localeCompare(b))
      .map(([kind, { ran, worked, succeeded, cut }]) => `| ${kind} | ${ran} | ${worked} | ${succeeded} | ${cut} |`)
    const { broken, green, alerting } = this.health
    return [
      '| step | ran | had its effect | exit status 0 | cut off |',
      '|---|---|---|---|---|',
      ...rows,
      '',
      `verify or monitor was red for a broken hub ${broken} times. For a working hub both were green ${green} times, and one was red ${alerting} times.`,
    ].join('\n')
  }
}

export function describeFailure({ violation, log, output }: Failure, replay: string): string {
  return [
    `Violated: ${INVARIANTS[violation.invariant]}`,
    indent(violation.message),
    'Steps, after the setup:',
    indent(log.join('\n')),
    'Output of the last command:',
    indent(output.trimEnd()),
    `Replay: ${replay}`,
  ].join('\n')
}

function indent(text: string): string {
  return text.replace(/^/gm, '  ')
}
