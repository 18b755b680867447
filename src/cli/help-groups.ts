/** The headings of `plenum --help`, in the order in which a hub comes to need their commands. */
const GROUPS: Readonly<Record<string, readonly string[]>> = {
  'Move a project in:': ['doctor', 'adopt', 'import', 'sync'],
  'Run a hub:': ['up', 'down', 'plan', 'apply', 'verify', 'airflow'],
  'See and change entries:': [
    'ui',
    'list',
    'show',
    'why',
    'uses',
    'history',
    'set',
    'add',
    'edit',
    'restore',
    'rename',
    'remove',
  ],
  'Services, pipelines and people:': ['exec', 'env', 'ci', 'people'],
  'Production:': ['cluster', 'server', 'backup', 'promote', 'compare', 'agent', 'monitor'],
  'Keep it safe:': ['credentials', 'rotate', 'access', 'revoke'],
}

export const OTHER_COMMANDS = 'More:'

const NAMES = Object.values(GROUPS).flat()

/** Returns the commands in the order of the help, each with its heading. */
export function grouped<Command extends { readonly name: string }>(commands: readonly Command[]): [string, Command][] {
  const headingOf = (name: string) => Object.entries(GROUPS).find(([, names]) => names.includes(name))?.[0]
  return commands
    .toSorted((a, b) => NAMES.indexOf(a.name) - NAMES.indexOf(b.name))
    .map((command) => [headingOf(command.name) ?? OTHER_COMMANDS, command])
}
