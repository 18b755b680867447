/**
 * Makes output safe for terminals and CI logs, even if the output quotes untrusted names and keys. Pure.
 *
 * GitHub's runner executes a line that starts with `::name`, even if the line is indented. It also executes `##[name]`
 * anywhere in a line. GitLab's section markers rely on the control characters CR and ESC, so escaping control
 * characters disables them.
 */
import { visible } from '../sensitive/visible.ts'

/**
 * Escapes all control characters except tabs and line feeds. Also escapes text that a CI runner would execute as a
 * command, such as `::error::` or `##[group]`.
 */
export function printable(text: string): string {
  return text
    .replaceAll(/[^\t\n]+/g, visible)
    .replaceAll(/^([^\S\n]*):(?=:[a-z].*::)/gim, '$1\\u{3a}')
    .replaceAll(/#(?=#(?:vso)?\[)/g, '\\u{23}')
}

/** Makes JSON safe for terminals and CI logs. Uses JSON's own escapes, so the parsed values do not change. */
export function printableJson(json: string): string {
  // Most documents are printable ASCII, which is much faster to check for.
  if (!/[^\n -~]/.test(json) && !json.includes('##')) return json
  return json.replaceAll(/(?!\n)[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]|#(?=#(?:vso)?\[)/gu, (found) =>
    found.replaceAll(/[^]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`),
  )
}
