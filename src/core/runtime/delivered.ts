/**
 * Recognises the values that `run`, `exec` and `env` put into a shell, so that no command takes them for the user's.
 * Each delivery adds a variable: `PLENUM_DELIVERED_<digest of the names>=<key ID> NAME:<HMAC of the value> ...`
 *
 * The HMAC's key stays in the configuration folder, so a logged mark reveals nothing. Without that key, as under
 * another user, a marked name counts as delivered whatever its value.
 */
import { createHmac, hash, randomUUID } from 'node:crypto'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { MAX_RECORD_SIZE, readStoredFile } from '../../base/text/index.ts'
import { configFolder } from './config-folder.ts'

const PREFIX = 'PLENUM_DELIVERED_'

const sign = (key: string, text = ''): string => createHmac('sha256', key).update(text).digest('hex').slice(0, 12)

/** Returns the variable that marks `values`. A value that the user has also set in `env` stays the user's. */
export function deliveryMark(values: NodeJS.ProcessEnv, env: NodeJS.ProcessEnv): Record<string, string> {
  const own = withoutDelivered(env)
  const names = Object.keys(values).filter((name) => values[name] !== own[name])
  if (names.length === 0) return {}
  const key = keyOf(env, 'create')
  const marks = names.map((name) => `${name}:${sign(key, `${name}=${values[name]}`)}`)
  return { [PREFIX + hash('sha256', names.join()).slice(0, 8).toUpperCase()]: [sign(key), ...marks].join(' ') }
}

export function withoutDelivered(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const deliveries = Object.keys(env).filter((name) => name.startsWith(PREFIX))
  if (deliveries.length === 0) return env
  const [key, own] = [keyOf(env, 'read'), { ...env }]
  for (const [keyId, ...marks] of deliveries.map((name) => env[name]?.split(' ') ?? []))
    for (const [name = '', digest] of marks.map((mark) => mark.split(':')))
      if (keyId !== sign(key) || digest === sign(key, `${name}=${env[name]}`)) delete own[name]
  for (const name of deliveries) delete own[name]
  return own
}

/** A service's home folder may be read-only or missing. It gets a key that no other command has. */
function keyOf(env: NodeJS.ProcessEnv, mode: 'read' | 'create'): string {
  try {
    const file = join(configFolder({ env }).path, 'shell.key')
    if (mode === 'create' && !existsSync(file)) {
      mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
      writeFileSync(file, randomUUID(), { mode: 0o600, flag: 'wx' })
    }
    return readStoredFile(file, MAX_RECORD_SIZE).toString() || randomUUID()
  } catch (error) {
    if (error instanceof Error && 'syscall' in error) return randomUUID()
    throw error
  }
}
