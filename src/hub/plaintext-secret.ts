/**
 * Builds the error for a secret written in plaintext. The error never repeats the secret, and always shows what to
 * write instead.
 */
import type { Complaint, DocPath } from './messages.ts'

/** Returns the error for the plaintext secret at `path`, such as `projects.trading.connections.ibkr.password`. */
export function plaintextSecretError(path: DocPath): Complaint {
  return {
    code: 'hub-clear-secret',
    text: 'plaintext secrets are not allowed here',
    hint: `use a reference instead, for example  ${keyOf(path)}: { env: ${exampleName(path)} }`,
  }
}

/** Returns the last key of the path, quoted if YAML requires it. */
export function keyOf(path: DocPath): string {
  const key = String(path.at(-1) ?? '')
  return /^[\w.-]+$/.test(key) ? key : JSON.stringify(key)
}

/** Suggests an environment variable name for the value at `path`, such as `PROJECT_TRADING_IBKR_PASSWORD`. */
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
