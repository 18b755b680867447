/**
 * `sys/loggers`: changes the log level of each server component. A change lasts until the server stops or reloads its
 * configuration. Requires sudo. Available only if the program that embeds the server has set up logging.
 */
import { invalidRequest, type Field, type JsonObject, type LogicalResponse, type Route } from '../../logical/index.ts'
import { stringField } from '../../logical/fields.ts'

export type LoggerLevel = 'trace' | 'debug' | 'info' | 'warn' | 'error'

export interface LoggersPort {
  /** Returns the log level of each component, by name. */
  levels(): Readonly<Record<string, LoggerLevel>>
  /**
   * Sets the log level of the component `part`, or of all components if `part` is omitted. An `undefined` level
   * restores the configured level.
   */
  setLevel(level: LoggerLevel | undefined, part?: string): void
}

/** The level names that Vault accepts. */
const LEVELS: ReadonlyMap<string, LoggerLevel> = new Map([
  ['trace', 'trace'],
  ['debug', 'debug'],
  ['info', 'info'],
  ['notice', 'info'],
  ['warn', 'warn'],
  ['warning', 'warn'],
  ['error', 'error'],
  ['err', 'error'],
])

const NAME: Field = { type: 'string', in: 'path', about: 'The logger name, as it appears in log lines.' }
const LEVEL: Field = { type: 'string', about: 'The log level: `trace`, `debug`, `info`, `warn` or `error`.' }

export function loggerRoutes(loggers: LoggersPort): Route[] {
  const levelOf = (part: string): LoggerLevel | undefined => {
    const levels = loggers.levels()
    return Object.hasOwn(levels, part) ? levels[part] : undefined
  }
  const change = (level: LoggerLevel | undefined, part?: string): LogicalResponse => {
    if (part !== undefined && levelOf(part) === undefined)
      throw invalidRequest(`logger ${JSON.stringify(part)} not found`)
    loggers.setLevel(level, part)
    return { kind: 'none' }
  }
  return [
    {
      pattern: /loggers\/?/,
      about: 'Reads, sets or resets the log level of all loggers.',
      fields: { level: LEVEL },
      operations: {
        read: () => ({ kind: 'data', data: { ...loggers.levels() } }),
        update: ({ data }) => change(wantedLevel(data)),
        delete: () => change(undefined),
      },
    },
    {
      pattern: /loggers\/(?<name>[^/]+)/,
      about: 'Reads, sets or resets the log level of one logger.',
      fields: { name: NAME, level: LEVEL },
      operations: {
        read: (_, { name = '' }) => {
          const level = levelOf(name)
          // A request for an unknown logger returns an empty object, as in Vault.
          return { kind: 'data', data: level === undefined ? {} : { [name]: level } }
        },
        update: ({ data }, { name = '' }) => change(wantedLevel(data), name),
        delete: (_, { name = '' }) => change(undefined, name),
      },
    },
  ]
}

function wantedLevel(data: JsonObject): LoggerLevel {
  const text = stringField(data, 'level')
  if (text === undefined) throw invalidRequest('level is required')
  if (text === '') throw invalidRequest('level is empty')
  const level = LEVELS.get(text.trim().toLowerCase())
  if (level === undefined) throw invalidRequest('invalid level provided')
  return level
}
