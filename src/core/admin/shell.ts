/**
 * Writes `vault` commands for the administrator of a Vault, as a POSIX shell script. Pure.
 *
 * Invariant: names are quoted, and policies and roles are in here-documents that the shell does not expand, so no text from
 * plenum.yaml or Vault becomes a command.
 */
import { shellQuote } from '../../airflow/index.ts'
import type { Json } from '../../base/sensitive/index.ts'
import { printableJson } from '../../base/text/printable.ts'
import { REVOCATION_HEAD, type RolePlace } from '../../hub/index.ts'
import type { OpenHub } from '../runtime/open-hub.ts'

/** Says where the output belongs. The names of hubs and environments cannot end a comment. */
export function heading({ hub, environment }: Pick<OpenHub, 'hub' | 'environment'>): string {
  return `# For the administrator of the Vault of hub ${hub.name}, environment ${environment}. Printed by Plenum.`
}

/** The script stops at the first command that fails. */
export function script(open: Pick<OpenHub, 'hub' | 'environment' | 'target'>, blocks: readonly string[]): string {
  const namespace = open.target.kind === 'remote' ? open.target.namespace : undefined
  const start = [
    heading(open),
    "# Review it, then run it with sh, with VAULT_ADDR and an administrator's token.",
    'set -eu',
    'export VAULT_FORMAT=table',
    '# Without this, vault does not retry a request that a rate limit has refused. Ten retries take about a minute.',
    'export VAULT_MAX_RETRIES="${VAULT_MAX_RETRIES:-10}"',
    ...(namespace === undefined ? [] : [`export VAULT_NAMESPACE=${shellQuote(namespace)}`]),
    'stop() { printf \'%s\\n\' "$1" >&2; exit 1; }',
    "# OpenBao's command takes the same arguments. It reads the VAULT_ variables, but prefers its own.",
    'if ! command -v vault >/dev/null; then',
    "  command -v bao >/dev/null || stop 'This script needs vault or bao on the PATH.'",
    `  vault() { BAO_FORMAT=table ${namespace === undefined ? '' : 'BAO_NAMESPACE="$VAULT_NAMESPACE" '}bao "$@"; }`,
    'fi',
  ]
  return [start.join('\n'), ...blocks].join('\n\n')
}

export function command(...words: readonly string[]): string {
  return ['vault', ...words.map(shellQuote)].join(' ')
}

export function hereDocument(start: string, text: string): string {
  let end = 'EOF'
  while (text.includes(end)) end += '_'
  return `${start.replace('<<', `<<'${end}'`)}\n${text.trimEnd()}\n${end}`
}

export function writePolicy(name: string, text: string): string {
  return hereDocument(`${command('policy', 'write', name, '-')} <<`, text)
}

export function rolePath({ mount, name }: RolePlace): string {
  return `auth/${mount}/role/${name}`
}

export function writeJson(path: string, settings: Json): string {
  return hereDocument(`${command('write', path, '-')} <<`, printableJson(JSON.stringify(settings, null, 2)))
}

/**
 * Stops the script if one of these policies has another first line or other revocations than the given text. Policies have
 * no check-and-set, and a script may be run days later, so it could otherwise undo a revocation or replace another's policy.
 */
export function requireUnchanged(policies: readonly (readonly [name: string, text: string])[]): string {
  const stamp = (text: string): string =>
    text
      .split('\n')
      .filter((line, index) => index === 0 || line.startsWith(REVOCATION_HEAD))
      .join('\n')
  return [
    '# Stop if a policy of one of these names belongs to somebody else, or has other revocations than when this was printed.',
    'policies=$(vault policy list)',
    'exists() { printf \'%s\\n\' "$policies" | grep -qxF "$1"; }',
    'expect() {',
    `  ! exists "$1" || [ "$(vault policy read "$1" | sed -n '1p;/^${REVOCATION_HEAD}/p')" = "$2" ] ||`,
    '    stop "Nothing was changed: policy $1 is not what Plenum saw. Have the commands printed again."',
    '}',
    ...policies.map(([name, text]) => `expect ${shellQuote(name)} ${shellQuote(stamp(text))}`),
  ].join('\n')
}

/** `all` has the words that a token's `field` must have. Those of one list must all be there; any list will do. */
export function revokeTokens(field: 'policies' | 'meta', all: readonly (readonly string[])[]): string {
  const has = (words: readonly string[]): string => words.map((word) => `has ${shellQuote(word)}`).join(' && ')
  return [
    '# Vault cannot list tokens by role, so each token is looked up.',
    `has() { printf '%s\\n' "$found" | grep '^${field} ' | tr '[] ' '\\n\\n\\n' | grep -qxF -e "$1"; }`,
    'accessors=$(vault list -format=yaml auth/token/accessors)',
    'for accessor in $(printf \'%s\\n\' "$accessors" | cut -c3- | tr -d \\"); do',
    '  found=$(vault token lookup -accessor -- "$accessor" 2>&1) ||',
    "    case $found in *'invalid accessor'* | *'bad token'*) continue ;; *) stop \"$found\" ;; esac",
    `  if ${all.map((words) => (words.length === 1 ? has(words) : `{ ${has(words)}; }`)).join(' || ')}; then`,
    '    vault token revoke -accessor -- "$accessor"',
    '  fi',
    'done',
  ].join('\n')
}
