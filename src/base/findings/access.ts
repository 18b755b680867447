/** Error codes for `plenum access` and access reviews. */
import { plenum } from './command-line.ts'

export const ACCESS = {
  'access-no-log': {
    happened: 'no audit log was found',
    hint: 'pass --audit-log with the audit log file of each node, or the folder that contains it',
  },
  'access-log-gaps': {
    happened:
      'the audit logs do not cover the whole review period, so the review cannot tell which permissions are unused',
    hint: 'add the missing log files, or shorten the period with --since. If Vault was just idle during the gaps, increase --max-silence',
  },
  'access-unseen': {
    happened:
      'the access report is incomplete. Either the token cannot read all roles, groups and policies, or a policy uses syntax that Plenum cannot evaluate, such as a template',
    hint: "use an administrator's token, and manually review any policies that Plenum still cannot evaluate",
  },
  'access-name-unknown': {
    happened: 'the hub has no entry, role, person or group with the specified name',
    hint: (): string => `run ${plenum('access')} to see who has access, or ${plenum('list')} to see the entries`,
  },
  'access-review-due': {
    happened: 'an access review is overdue, or none has been done yet',
    hint: (): string => `run ${plenum('access review')}`,
  },
  'access-record-format': {
    happened: 'the saved result of the last access review is damaged, or was written by a newer version of Plenum',
    hint: 'upgrade Plenum, or delete the saved result of the last review',
  },
} as const
