/**
 * The logger of `plenum server`. Writes one line per event, either as JSON with Vault's keys or in Vault's text format.
 *
 * The logger accepts only the events defined in `terminal/server-events.ts`, so arbitrary data cannot be logged. The
 * server itself does not depend on this module. Control characters in client-supplied names (mounts, audit files) are
 * escaped to prevent terminal injection and forged log lines.
 */
import { visible } from '../../../base/sensitive/index.ts'
import type { LogFormat, LoggersPort, LogLevel } from '../../../server/index.ts'
import {
  MODULES,
  logEventOf,
  onceAMinute,
  type Fact,
  type LogEvent,
  type ServingEvent,
} from '../../../terminal/server-events.ts'
import { type LineStream, createNonBlockingWriter } from './unblocked-writer.ts'

export interface ServerLog {
  tell(event: ServingEvent): void
  /** Resets every server module to the configured log level. */
  setLevel(level: LogLevel): void
  /** Gets and sets the log level of individual modules, for `sys/loggers`. */
  readonly loggers: LoggersPort
  close(): void
}

export interface LogOptions {
  readonly level: LogLevel
  readonly format: LogFormat
  readonly stream: LineStream
  /** Returns the current time in Unix milliseconds. */
  readonly now: () => number
  /** Exits the process. Called during shutdown if writes to the log stream are still blocked. */
  readonly exit: () => void
}

const SEVERITY: Readonly<Record<LogLevel, number>> = { trace: 0, debug: 1, info: 2, warn: 3, error: 4 }

export function openLog({ level, format, stream, now, exit }: LogOptions): ServerLog {
  const lineOf = (entry: LogEvent): string =>
    (format === 'json' ? jsonLine : textLine)(entry, new Date(now()).toISOString())
  const lines = createNonBlockingWriter(stream, {
    lost: (count) => lineOf(logEventOf({ kind: 'lines-lost', count })),
    exit,
  })
  const isNew = onceAMinute(now)
  const levels = new Map<string, LogLevel>()
  let configured = level
  const levelOf = (part: string): LogLevel => levels.get(part) ?? configured
  return {
    tell(event) {
      const entry = logEventOf(event)
      if (SEVERITY[entry.level] >= SEVERITY[levelOf(entry.module)] && isNew(entry)) lines.write(lineOf(entry))
    },
    setLevel(wanted) {
      configured = wanted
      levels.clear()
    },
    loggers: {
      levels: () => Object.fromEntries(MODULES.map((part) => [part, levelOf(part)])),
      setLevel(wanted, part) {
        for (const one of part === undefined ? MODULES : [part]) {
          if (wanted === undefined) levels.delete(one)
          else levels.set(one, wanted)
        }
      },
    },
    close: () => lines.close(),
  }
}

function jsonLine({ level, module, text, facts }: LogEvent, time: string): string {
  return `${JSON.stringify({ '@level': level, '@timestamp': time, '@module': module, ...facts, '@message': text })}\n`
}

const LEVEL_WIDTH = '[ERROR]'.length

/** Formats an event as text, such as `2026-01-02T03:04:05.678Z [INFO]  core: message: path=secret/ type=kv`. */
function textLine({ level, module, text, facts }: LogEvent, time: string): string {
  const pairs = Object.entries(facts).map(([name, value]) => `${name}=${shown(value)}`)
  const tail = pairs.length === 0 ? '' : `: ${pairs.join(' ')}`
  return `${time} ${`[${level.toUpperCase()}]`.padEnd(LEVEL_WIDTH)} ${module}: ${visible(text.replaceAll(/\s*\n\s*/g, ' '))}${tail}\n`
}

function shown(value: Fact): string {
  const text = typeof value === 'object' ? value.join(', ') : String(value)
  return visible(/^[^\s"]+$/.test(text) ? text : JSON.stringify(text))
}
