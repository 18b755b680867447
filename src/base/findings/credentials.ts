/** The codes of `plenum credentials`, and of the warnings about what ends soon. */
export const CREDENTIALS = {
  'credentials-ending': {
    happened: 'a secret-id or certificate ends soon or has ended, or the token may not replace it',
    mend: 'run `plenum credentials renew` or `plenum cluster renew`, if need be after `plenum login --admin`',
  },
  'credentials-replaced': {
    happened: 'a warning: a replaced secret-id still works, because nothing proves that its readers have the new one',
    mend: 'restart them with the new one, then run `plenum credentials retire ROLE`',
  },
  'settings-changed-for-service': {
    happened:
      'a warning: the secret ID or another setting has changed since the file for a managed service was written',
    mend: 'run `plenum airflow config astro`, `mwaa` or `composer` again, and load the file with the commands that it prints',
  },
  'credentials-remaining': {
    happened: 'a warning: the role has other secret IDs, which this machine did not replace, and they still work',
    mend: 'if nobody should have one, run `plenum credentials retire --accessor ACCESSOR`',
  },
  'credentials-locked': {
    happened: 'Vault refuses every login of a role for a while, after several with a wrong or retired secret ID',
    mend: 'restart what uses the old one, and [unlock the role](credentials.md#lockout)',
  },
  'credentials-lockout-on': {
    happened: 'a warning: Plenum enabled AppRole, but could not turn its lockout off',
    mend: 'have an administrator [turn it off](credentials.md#lockout)',
  },
  'credentials-unknown': {
    happened: 'no secret ID of this hub has this accessor, issuer or machine; it may be retired already',
    mend: '`plenum credentials` lists them',
  },
  'credentials-record': {
    happened: "`issued.json` in a role's folder is damaged, or of a newer Plenum",
    mend: 'delete it; the secret-ids that it names as replaced then count as issued elsewhere',
  },
}
