/** The options of `plenum credentials`. */
import { parseDuration } from '../../../terminal/arguments.ts'
import type { Flags } from '../../../terminal/globals.ts'
import { scheduleOptions } from '../../../terminal/schedule.ts'
import { ACCEPT_VAULT, AUDIT_LOG, DRY_RUN, YES } from '../../../terminal/shared-options.ts'

export const LIST_OPTIONS = { ...AUDIT_LOG, '--no-last-use': 'do not read the audit logs' } as const
export type ListFlags = Flags<typeof LIST_OPTIONS>

export const RENEW_OPTIONS = {
  '-y, --yes': { help: 'accepted for scripts; the command needs no confirmation', hidden: true },
  '--due <duration>': { help: 'also renew secret IDs that expire within this time', parse: parseDuration },
  '--older-than <duration>': {
    help: 'also renew secret IDs older than this, even if they never expire',
    parse: parseDuration,
  },
  '--host-login <file>': 'renew with the login that `join` stored, as its timer does',
  '--watch': 'with --host-login, only start the renewal if there are new files or Airflow has restarted',
  ...AUDIT_LOG,
  ...DRY_RUN,
  ...scheduleOptions(),
} as const
export type RenewFlags = Flags<typeof RENEW_OPTIONS>

export const RETIRE_OPTIONS = {
  '--accessor <accessor>': { help: 'retire the secret ID with this accessor, wherever it was issued', repeat: true },
  '--issuer <name>': 'retire secret IDs issued by this user or role (`unknown` if none is recorded)',
  '--machine <host>': 'retire secret IDs issued on this host',
  ...AUDIT_LOG,
  ...DRY_RUN,
  ...YES,
} as const
export type RetireFlags = Flags<typeof RETIRE_OPTIONS>

export const INVITE_OPTIONS = {
  '--host <name>': "the host's name, as `plenum credentials` and `plenum revoke` will show it (required)",
  '--project <name>': {
    help: "also give the host the secrets of this project's compose services (default: the projects that it has)",
    repeat: true,
  },
  '--lifetime <duration>': {
    help: "how long the host's login lasts without renewal, and how often Airflow's secret ID is replaced (default: 90d)",
    parse: parseDuration,
  },
  ...DRY_RUN,
} as const
export type InviteFlags = Flags<typeof INVITE_OPTIONS>

export const ASSIGN_OPTIONS = {
  '--host <name>': { help: 'the name with which the host was invited', required: true },
  ...DRY_RUN,
} as const
export type AssignFlags = Flags<typeof ASSIGN_OPTIONS>

export const JOIN_OPTIONS = {
  '--compose <folder>': {
    help: "connect the compose file of the hub's clone in this folder, instead of systemd services",
    conflicts: ['python', 'apiUser'],
  },
  '--user <name>': "the user that runs Airflow, Compose or CI jobs (default: airflow, or the clone's owner)",
  '--api-user <name>': "the user of Airflow's API server, if it has its own, as airflow_writes requires",
  '--python <path>': "Airflow's Python interpreter, for the check (default: the one that its services use)",
  '--overwrite': 'override a secrets backend that was set up in another way, or for another user, role or environment',
  ...ACCEPT_VAULT,
  ...DRY_RUN,
  ...YES,
} as const
export type JoinFlags = Flags<typeof JOIN_OPTIONS>
