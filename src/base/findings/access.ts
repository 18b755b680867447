/** Who may do what, and what the audit logs say of it. */
export const ACCESS = {
  'access-no-log': {
    happened: 'no audit log was found',
    hint: 'give --audit-log the audit file of each node, or its folder',
  },
  'access-log-gaps': {
    happened: 'the audit logs do not cover the period of the review, so it calls no grant unused',
    hint: 'add the missing files, shorten the period with --since, or allow for idle times with --max-silence',
  },
  'access-unseen': {
    happened: 'the token may not read some roles, groups or policies, or a policy has a template or unknown syntax',
    hint: "use an administrator's token, and read the policies that remain yourself",
  },
  'access-name-unknown': {
    happened: 'the hub has no entry, role, person or group of this name',
    hint: '`plenum access` lists who has access, and `plenum list` the entries',
  },
  'access-review-due': {
    happened: 'an access review is overdue, or there never was one',
    hint: 'run `plenum access review`',
  },
  'access-record-format': {
    happened: 'the record of the last review is damaged, or comes from a newer Plenum',
    hint: 'use the newer Plenum that wrote it, or delete the record',
  },
} as const
