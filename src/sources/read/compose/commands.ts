/**
 * Warns if a service's command adds connections or variables to Airflow. Plenum neither runs nor parses the command, so
 * those entries are not imported. The warning gives the command's line number. No side effects.
 */
import type { Finding } from '../found.ts'
import type { YamlNode } from '../located-tree.ts'
import { decodeLossy } from '../text-files.ts'
import type { Command } from './service.ts'

const ADDS =
  /\bairflow["',\s]+(?:connections["',\s]+(?:add|import|create-default-connections)|variables["',\s]+(?:set|import))\b/

export function commandFindings(service: string, { node, spot }: Command): readonly Finding[] {
  if (!ADDS.test(textOf(node))) return []
  const { file, line, lastLine } = spot
  const written = decodeLossy(file)
    .split('\n')
    .slice(line - 1, lastLine)
  const lines = written.flatMap((text, index) => (ADDS.test(text) ? [line + index] : []))
  return (lines.length === 0 ? [line] : lines).map((at) => ({
    severity: 'warning',
    code: 'import-compose-command',
    where: `${file.shown}:${at}`,
    id: undefined,
    text: `service ${service} runs a command that adds connections or variables, and Plenum cannot import them from the command`,
    hint: 'import the Airflow database after the command has run, then remove the command',
  }))
}

function textOf(node: YamlNode): string {
  if (node.kind === 'scalar') return node.text
  return node.kind === 'list' ? node.items.map((item) => textOf(item.node)).join(' ') : ''
}
