/** Defines `plenum credentials`. */
import { defineCommand } from '../../../terminal/command.ts'
import { ASSIGN_OPTIONS, INVITE_OPTIONS, JOIN_OPTIONS, LIST_OPTIONS, RENEW_OPTIONS, RETIRE_OPTIONS } from './options.ts'

const commands = () => import('./credentials.ts')

export const CREDENTIALS_COMMAND = defineCommand({
  name: 'credentials',
  summary: 'List and renew secret IDs and certificates',
  description:
    "Lists this environment's roles, secret IDs and certificates with their owner, age, last use, expiry and issuer. Exits with status 1 if a credential is no longer valid, or if a role is missing or locked out.",
  options: LIST_OPTIONS,
  examples: ['plenum credentials', 'plenum credentials -e prod --json'],
  run: async (options, screen) => (await commands()).list(options, screen),
  commands: [
    defineCommand({
      name: 'invite',
      summary: "Print a single-use invitation for Airflow's host or a CI runner",
      description:
        "Creates a login with which one host obtains and renews the credentials of one of Airflow's roles, or of a pipeline. Prints an invitation for `plenum credentials join`, which works once and for 15 minutes at most. If the host has joined before, its old login works until it joins again.",
      arguments: {
        '[role]':
          "ci, ci-PROJECT, or one of Airflow's roles (default: airflow, plus airflow-writer with `airflow_writes`; airflow-shared with `teams: apart`)",
      },
      options: INVITE_OPTIONS,
      examples: [
        'plenum credentials invite -e prod --host airflow.example.com',
        'plenum credentials invite ci -e prod --host runner.example.com',
      ],
      run: async (options, screen, { role }) => (await import('./hosts.ts')).invite(options, screen, role),
    }),
    defineCommand({
      name: 'join',
      summary: "Connect Airflow's host or a CI runner to Vault with an invitation",
      description:
        "Run it as root on Airflow's host. Reads the invitation from standard input or a prompt. Writes Airflow's settings, connects the systemd services of Airflow's user, checks that Airflow reads from Vault, and installs a timer that renews the credentials. With --compose, it connects a clone's containers instead, and the timer also keeps their env files current. Does not restart Airflow. On a CI runner, it gives the pipeline's credentials to --user.",
      options: JOIN_OPTIONS,
      examples: [
        'plenum credentials join',
        'plenum credentials join --user etl --yes',
        'plenum credentials join --compose .',
      ],
      run: async (options, screen) => (await import('./hosts.ts')).join(options, screen),
    }),
    defineCommand({
      name: 'assign',
      summary: "Give a joined host the secrets of a project's compose services",
      description:
        "Lets the host obtain the project's login. Within a minute, its timer writes the env files of that project's services. Nobody has to log in to the host.",
      arguments: { '<project>': 'a project whose variables go to a compose service' },
      options: ASSIGN_OPTIONS,
      examples: ['plenum credentials assign trading -e prod --host airflow.example.com'],
      run: async (options, screen, { project }) => (await import('./hosts.ts')).assign(options, screen, project),
    }),
    defineCommand({
      name: 'renew',
      summary: 'Issue new secret IDs; the old ones keep working',
      description:
        "Replaces each secret ID on this machine that is no longer valid or expires soon. The old secret IDs are not revoked right away. Once Airflow has restarted, a later run of this command revokes Airflow's old secret ID. Designed to run daily. Naming a role that has no credentials on this machine issues its first secret ID, for you to hand to its client.",
      arguments: { '[role...]': 'roles to renew now; with --due or --older-than, only if they are due' },
      options: RENEW_OPTIONS,
      examples: ['plenum credentials renew airflow', 'plenum credentials renew --due 30d --schedule systemd'],
      run: async (options, screen, { role }) => (await commands()).renew(options, screen, role),
    }),
    defineCommand({
      name: 'retire',
      summary: 'Revoke secret IDs that were replaced or lost',
      description:
        'Revokes the old secret IDs left over from renewals on this machine. First make sure that every client has its new secret ID. With --accessor, --issuer or --machine, the command instead revokes the matching secret IDs and their tokens. Shows when each secret ID was last used, and asks for confirmation.',
      arguments: { '[role...]': 'role names, as listed by `plenum credentials`' },
      options: RETIRE_OPTIONS,
      examples: ['plenum credentials retire airflow', 'plenum credentials retire ci --machine old-laptop'],
      run: async (options, screen, { role }) => (await commands()).retire(options, screen, role),
    }),
  ],
})
