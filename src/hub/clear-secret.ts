/**
 * The message about a secret that is written in clear. It never repeats the secret, and always says what to write
 * instead.
 */
import type { Complaint, DocPath } from './messages.ts'

/** `path` leads to the value: `projects.trading.connections.ibkr.password`. */
export function clearSecret(path: DocPath): Complaint {
  return {
    code: 'hub-clear-secret',
    text: 'a secret may not be written here in clear text',
    hint: `say where it comes from, for example  ${keyOf(path)}: { env: ${exampleName(path)} }`,
  }
}

/** The last key of the path, in quotes where YAML needs them. */
export function keyOf(path: DocPath): string {
  const key = String(path.at(-1) ?? '')
  return /^[\w.-]+$/.test(key) ? key : JSON.stringify(key)
}

/** A variable name that fits: `PROJECT_TRADING_IBKR_PASSWORD` for the password of that connection. */
function exampleName(path: DocPath): string {
  const [top, owner, section, id] = path
  const last = path.length > 4 ? [path.at(-1)] : []
  const words = top === 'projects' ? [section === 'secrets' ? owner : undefined, id, ...last] : [owner, path.at(-1)]
  const name = words
    .filter((word) => word !== undefined)
    .join('_')
    .toUpperCase()
    .replace(/[^A-Z0-9]+/g, '_')
  return /^[0-9]/.test(name) ? `_${name}` : name
}
