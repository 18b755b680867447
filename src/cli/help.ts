/** The layout of `plenum --help`: which commands it shows first, and under which headings. */
import type { Command, Help } from 'commander'

interface HelpGroup {
  readonly heading: string
  readonly commands: readonly string[]
  /** If true, `plenum --help` lists only the command names. `plenum help --all` adds the summaries. */
  readonly collapsed?: true
}

/** The command groups, in the order in which a new user needs them. */
export const HELP_GROUPS: readonly HelpGroup[] = [
  { heading: 'Get started', commands: ['init', 'add', 'test', 'run', 'status'] },
  { heading: 'Existing projects and hubs', commands: ['doctor', 'adopt', 'login'] },
  {
    heading: 'Everyday commands',
    commands: ['list', 'show', 'set', 'remove', 'why', 'ui', 'plan', 'apply', 'up', 'down'],
  },
  { heading: 'Entries', commands: ['edit', 'rename', 'history', 'restore', 'declare', 'uses'], collapsed: true },
  { heading: 'Move data', commands: ['import', 'export', 'promote', 'compare'], collapsed: true },
  { heading: 'Integrate', commands: ['airflow', 'verify', 'exec', 'env', 'ci', 'completion'], collapsed: true },
  { heading: 'Access', commands: ['whoami', 'logout', 'people', 'access', 'credentials', 'trust'], collapsed: true },
  {
    heading: 'Operations',
    commands: ['rotate', 'revoke', 'backup', 'monitor', 'agent', 'admin', 'server', 'cluster', 'upgrade'],
    collapsed: true,
  },
]

const EXIT_STATUS = 'Exit status: 0 success, 1 failure or problem found, 2 usage error, 3 changes pending.'

/** Formats the top-level help. With `all`, every command is shown with its summary. */
export function formatMainHelp(program: Command, helper: Help, all: boolean): string {
  const commands = new Map(helper.visibleCommands(program).map((command) => [command.name(), command]))
  const grouped = new Set(['help', ...HELP_GROUPS.flatMap((group) => group.commands)])
  const other: HelpGroup = {
    heading: 'Other',
    commands: [...commands.keys()].filter((name) => !grouped.has(name)),
    collapsed: true,
  }
  const groups = [...HELP_GROUPS, other]
    .map((group) => ({ ...group, found: group.commands.flatMap((name) => commands.get(name) ?? []) }))
    .filter(({ found }) => found.length > 0)
  const section = (heading: string, rows: readonly (readonly [string, string])[], width: number): string[] =>
    rows.length === 0
      ? []
      : [`${heading}:`, ...rows.map(([term, text]) => helper.formatItem(term, width, text, helper)), '']
  const nameWidth = Math.max(...[...commands.keys()].map((name) => name.length))
  const isCollapsed = (group: HelpGroup): boolean => group.collapsed === true && !all
  const wrap = (text: string): string => helper.boxWrap(text, helper.helpWidth ?? 80)
  return [
    wrap(program.description()),
    '',
    'Usage: plenum <command> [options]',
    '',
    ...groups
      .filter((group) => !isCollapsed(group))
      .flatMap(({ heading, found }) =>
        section(
          heading,
          found.map((command) => [command.name(), helper.subcommandDescription(command)]),
          nameWidth,
        ),
      ),
    ...section(
      'More commands (run `plenum help --all` for descriptions)',
      groups
        .filter(isCollapsed)
        .map(({ heading, found }) => [heading, found.map((command) => command.name()).join(', ')]),
      nameWidth,
    ),
    ...section(
      'Global options',
      helper.visibleOptions(program).map((option) => [helper.optionTerm(option), helper.optionDescription(option)]),
      helper.longestOptionTermLength(program, helper),
    ),
    wrap("Run `plenum <command> --help` for a command's options and examples."),
    ...(all ? [wrap(EXIT_STATUS)] : []),
    '',
  ].join('\n')
}
