/**
 * Reads the files that set up Vault. Finds the listener configuration, and the secrets that Terraform or hvac scripts
 * write.
 */
import { pythonParser } from '../../../../sources/dags/index.ts'
import type { FileFacts } from '../facts.ts'

/**
 * Finds a Vault listener with TLS disabled. The configuration may be HCL or JSON, in its own file or inside a compose
 * file.
 */
export function readListeners(file: string, text: string, into: FileFacts): void {
  const index = text
    .split('\n')
    .findIndex((line) => !/^\s*(?:#|\/\/)/.test(line) && /\btls_disable[\\" ]*[=:][\\" ]*(?:true|1)/.test(line))
  if (index !== -1) into.plainListeners.push({ file, line: index + 1, column: 1 })
}

/**
 * Finds the Vault secrets that Terraform writes. Only literal paths are found, because Plenum's HCL parser does not
 * support Terraform expressions.
 */
export function readTerraform(file: string, text: string, into: FileFacts): void {
  let line = 1
  for (const block of text.split(/^(?=\w)/m)) {
    const given = (name: string): string | undefined => new RegExp(`^[ \t]*${name} *= *"(.*)"`, 'm').exec(block)?.[1]
    const type = /^resource +"vault_(kv_secret_v2|kv_secret|generic_secret)"/.exec(block)?.[1]
    const parts = type === 'kv_secret_v2' ? [given('mount'), given('name')] : [given('path')]
    if (type !== undefined && !parts.includes(undefined))
      into.vaultSecrets.push({ path: parts.join('/'), fields: undefined, at: { file, line, column: 1 } })
    line += block.split('\n').length - 1
  }
}

export const VAULT_SETUP_CODE: RegExp = /create_or_update_secret|backend_kwargs/i

/**
 * Finds the secrets that a Python file writes with hvac. Also finds dicts that contain secrets backend settings but are
 * never passed to Airflow.
 */
export async function readPythonSetUp(file: string, text: string, into: FileFacts): Promise<void> {
  const parse = await pythonParser()
  parse(text, (root) => {
    for (const node of root.descendantsOfType(['call', 'assignment'])) {
      const at = { file, line: node.startPosition.row + 1, column: node.startPosition.column + 1 }
      const name = node.childForFieldName('left')?.text ?? ''
      if (
        /^\w*backend_kwargs$/i.test(name) &&
        node.childForFieldName('right')?.type === 'dictionary' &&
        text.split(name).length === 2
      )
        into.idleSettings.push({ text: name, at })
      if (node.childForFieldName('function')?.text.endsWith('.create_or_update_secret') !== true) continue
      const all = node.childForFieldName('arguments')?.namedChildren ?? []
      const given = (key: string) =>
        all.find((one) => one.childForFieldName('name')?.text === key)?.childForFieldName('value')
      const parts = [given('mount_point')?.text ?? '"secret"', (given('path') ?? all[0])?.text].map(stringOf)
      const secret = given('secret') ?? all[1]
      const keys =
        secret?.type === 'dictionary'
          ? secret.namedChildren.map((pair) => stringOf(pair.childForFieldName('key')?.text))
          : [undefined]
      const fields = keys.every((key) => key !== undefined) ? keys : undefined
      if (!parts.includes(undefined)) into.vaultSecrets.push({ path: parts.join('/'), fields, at })
    }
  })
}

/**
 * Returns the contents of a Python string literal. Placeholders in an f-string become shell-style `${…}` references.
 */
function stringOf(code: string | undefined): string | undefined {
  return /^f?["']([^"']*)["']$/.exec(code ?? '')?.[1]?.replaceAll('{', '${')
}
