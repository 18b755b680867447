/** `plenum revoke`: its options and help text. */
import { Argument, Option } from 'commander'
import { parseMoment } from '../../../terminal/arguments.ts'
import { auditLogOption } from '../../../terminal/audit-log-option.ts'
import type { CommandSpec } from '../../../terminal/command.ts'

export const REVOKE_COMMAND: CommandSpec = {
  name: 'revoke',
  summary: 'in an emergency: shut out a project, role or person, or close an entry',
  description:
    'Shows what will stop working, and asks. Then it denies access in the policies, ends credentials and tokens, rotates what was within reach, and says who read it. The denial stays until --lift. Without a name it lists what is revoked.',
  arguments: [
    new Argument('[name]', 'a project, role, person or entry; with its kind if two have the name: person:ci'),
  ],
  options: [
    new Option('--drill', 'change nothing: check the rights, count, report, and estimate the time'),
    new Option('--since <time>', 'report reads since then: 2h, 30d, 2026-01-31T12:00Z (default: 7d)').argParser(
      parseMoment,
    ),
    auditLogOption(),
    new Option('--lift', 'take the denial back').conflicts(['drill', 'since']),
    new Option('--at-once', 'with --lift: also while stolen tokens may be alive, which then WORK AGAIN'),
    new Option('-y, --yes', 'do it without asking'),
  ],
  examples: [
    'plenum revoke trading --drill',
    'plenum revoke person:analyst --since 30d',
    'plenum revoke trading --lift',
  ],
  run: async (options, screen, name) =>
    (await import('./revoke.ts')).revokeCommand(typeof name === 'string' ? name : undefined, options, screen),
}
