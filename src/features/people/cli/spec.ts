/** Defines `plenum people`. */
import { defineCommand } from '../../../terminal/command.ts'
import { ADD_OPTIONS, CHANGE_OPTIONS, LINK_OPTIONS, REMOVE_OPTIONS } from './options.ts'

const NAME = { '<name>': "the person's username" } as const

const commands = () => import('./people.ts')

const LIST = defineCommand({
  name: 'list',
  summary: 'List who has access (the default)',
  description: 'Lists the people and OIDC groups that have access to this environment of the hub, and their roles.',
  examples: ['plenum people list -e prod --json'],
  run: async (options, screen) => (await commands()).people(options, screen),
})

export const PEOPLE_COMMAND = defineCommand({
  name: 'people',
  summary: 'Invite people and manage their roles',
  description: LIST.description,
  examples: ['plenum people', 'plenum people add analyst --role edit --project trading'],
  run: async (options, screen) => (await commands()).people(options, screen),
  commands: [
    LIST,
    defineCommand({
      name: 'add',
      summary: 'Give a person or group a role',
      description:
        'Grants a role in the specified projects, without changing roles in other projects. For a new person, prints a single-use invite link that lets them set their own password.',
      arguments: NAME,
      options: ADD_OPTIONS,
      examples: [
        'plenum people add analyst --role read --project trading',
        'plenum people add security --group --role review --all-projects -e prod --url https://plenum.example.com',
      ],
      run: async (options, screen, { name }) => (await commands()).grant('add', name, options, screen),
    }),
    defineCommand({
      name: 'change',
      summary: 'Replace all roles of a person or group',
      description:
        'Grants the specified role and immediately removes every other role that the person or group has in the hub. A person must log in again after the change.',
      arguments: NAME,
      options: CHANGE_OPTIONS,
      examples: ['plenum people change analyst --role replace --project trading'],
      run: async (options, screen, { name }) => (await commands()).grant('change', name, options, screen),
    }),
    defineCommand({
      name: 'link',
      summary: 'Create a new invite link, for a forgotten password',
      description:
        "Prints a new single-use invite link. The person's password, sessions and earlier links stop working. A lockout after wrong passwords ends.",
      arguments: NAME,
      options: LINK_OPTIONS,
      examples: ['plenum people link analyst'],
      run: async (options, screen, { name }) =>
        (await commands()).changeAccess({ kind: 'link' }, name, options, screen),
    }),
    defineCommand({
      name: 'remove',
      summary: 'Remove all access of a person or group',
      description: "Removes a person and revokes their sessions, or removes a group's roles in this hub.",
      arguments: NAME,
      options: REMOVE_OPTIONS,
      examples: ['plenum people remove analyst', 'plenum people remove security --group -e prod'],
      run: async (options, screen, { name }) =>
        (await commands()).changeAccess({ kind: 'remove' }, name, options, screen),
    }),
  ],
})
