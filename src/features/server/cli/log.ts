/**
 * The log of `plenum server`: one line for each event, either as JSON with Vault's keys, or as the text
 * that Vault writes to a terminal.
 *
 * It only accepts events, so that nobody can log anything that is not in one (`terminal/server-events.ts`). The server itself does not
 * know this log. Control characters in names that clients chose (of mounts, of audit files) are escaped, so that they
 * can neither control the terminal nor begin a line.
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
import { type LineStream, writeUnread } from './unblocked-writer.ts'

export interface ServerLog {
  tell(event: ServingEvent): void
  /** Sets the level of all parts of the server, as the configuration has it. */
  setLevel(level: LogLevel): void
  /** Reads and sets the levels of single parts, for `sys/loggers`. */
  readonly loggers: LoggersPort
  close(): void
}

export interface LogOptions {
  readonly level: LogLevel
  readonly format: LogFormat
  readonly stream: LineStream
  /** Unix milliseconds. */
  readonly now: () => number
  /** Ends the process. Called if it should end, but the stream is stuck. */
  readonly exit: () => void
}

const SEVERITY: Readonly<Record<LogLevel, number>> = { trace: 0, debug: 1, info: 2, warn: 3, error: 4 }

export function openLog({ level, format, stream, now, exit }: LogOptions): ServerLog {
  const lineOf = (news: LogEvent): string =>
    (format === 'json' ? jsonLine : textLine)(news, new Date(now()).toISOString())
  const lines = writeUnread(stream, { lost: (count) => lineOf(logEventOf({ kind: 'lines-lost', count })), exit })
  const isNew = onceAMinute(now)
  const levels = new Map<string, LogLevel>()
  let configured = level
  const levelOf = (part: string): LogLevel => levels.get(part) ?? configured
  return {
    tell(event) {
      const news = logEventOf(event)
      if (SEVERITY[news.level] >= SEVERITY[levelOf(news.module)] && isNew(news)) lines.write(lineOf(news))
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

/** `2026-01-02T03:04:05.678Z [INFO]  core: mount made: path=secret/ type=kv` */
function textLine({ level, module, text, facts }: LogEvent, time: string): string {
  const pairs = Object.entries(facts).map(([name, value]) => `${name}=${shown(value)}`)
  const tail = pairs.length === 0 ? '' : `: ${pairs.join(' ')}`
  return `${time} ${`[${level.toUpperCase()}]`.padEnd(LEVEL_WIDTH)} ${module}: ${visible(text.replaceAll(/\s*\n\s*/g, ' '))}${tail}\n`
}

function shown(value: Fact): string {
  const text = typeof value === 'object' ? value.join(', ') : String(value)
  return visible(/^[^\s"]+$/.test(text) ? text : JSON.stringify(text))
}
