/**
 * The log of `plenum server`: one line for each event, either as JSON with Vault's keys (through pino), or as the text
 * that Vault writes to a terminal.
 *
 * It only accepts events, so that nobody can log anything that is not in one (`terminal/server-events.ts`). The server itself does not
 * know this log. Control characters in names that clients chose (of mounts, of audit files) are escaped, so that they
 * can neither control the terminal nor begin a line.
 */
import { pino } from 'pino'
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

export function openLog({ level, format, stream, now, exit }: LogOptions): ServerLog {
  const time = (): string => new Date(now()).toISOString()
  const lines = writeUnread(stream, {
    lost: (count) => {
      const news = logEventOf({ kind: 'lines-lost', count })
      return format === 'json' ? `${JSON.stringify(recordOf(news, time()))}\n` : textLine(news, time())
    },
    exit,
  })
  const logger = pino(
    {
      // pino lets everything through. `tell` decides what is logged, because each part has its own level.
      level: 'trace',
      base: null,
      messageKey: '@message',
      timestamp: () => `,"@timestamp":"${time()}"`,
      formatters: { level: (label) => ({ '@level': label }) },
    },
    { write: (line: string) => lines.write(line) },
  )
  const isNew = onceAMinute(now)
  const levels = new Map<string, LogLevel>()
  let configured = level
  const levelOf = (part: string): LogLevel => levels.get(part) ?? configured
  const loudness = (of: LogLevel): number => logger.levels.values[of] ?? 0
  return {
    tell(event) {
      const news = logEventOf(event)
      if (loudness(news.level) < loudness(levelOf(news.module)) || !isNew(news)) return
      if (format === 'json') logger[news.level]({ '@module': news.module, ...news.facts }, news.text)
      else lines.write(textLine(news, time()))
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

/** The same record that pino would write. */
function recordOf({ level, module, text, facts }: LogEvent, time: string): Readonly<Record<string, unknown>> {
  return { '@level': level, '@timestamp': time, '@module': module, ...facts, '@message': text }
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
