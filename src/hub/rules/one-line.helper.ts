/** Helpers for the rule tests: functions that generate a small hub, and one that lists its errors and warnings. */
import { HEAD, load, messagesOf, project, type World } from '../hub-text.helper.ts'

/** Loads the hub and returns each message as `severity code at path`, without its text. */
export function said(text: string, world: World = {}): string[] {
  return messagesOf(load(text, world)).map(({ severity, code, path }) => `${severity} ${code} at ${path}`)
}

export const connection = (fields: string): string => project(`connections:\n  a: { conn_type: x, ${fields} }`)
export const variable = (key: string, value = 'text'): string => project(`variables:\n  ${key}: ${value}`)
export const secret = (fields: string): string => project(`secrets:\n  a: ${fields}`)
export const hub = (head: string): string => `${head}\nprojects: { trading: { variables: { a: b } } }\n`
export const withVault = (vault: string): string => hub(`${HEAD}vault: ${vault}`)
export const prod = (target: string): string => hub(`${HEAD}environments:\n  prod:\n    vault: ${target}`)
/**
 * Returns a hub that stores an Airflow option in Vault. `fields` are the fields of the secret that the option refers
 * to.
 */
export const option = (name: string, fields = '{ value: { generate: {} } }', named = 'trading/a'): string =>
  `${HEAD.replace(/^airflow:.*$/m, `airflow: { version: "3.3", provider: "4.8", options: { ${name}: ${named} } }`)}projects:\n  trading:\n    secrets: { a: ${fields} }\n`
/** The key path of the project in these hubs. Most messages point to a key under it. */
export const AT = 'projects.trading'
