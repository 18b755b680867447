/** Error codes for `plenum credentials` and for expiry warnings. */
export const CREDENTIALS = {
  'credentials-ending': {
    happened: 'a secret ID or certificate has expired or expires soon, or your Vault token is not allowed to renew it',
    fix: 'run `plenum credentials renew` or `plenum cluster renew`. You may need to run `plenum login --admin` first',
  },
  'credentials-replaced': {
    happened:
      'warning: a replaced secret ID is still valid, because Plenum cannot confirm that all clients have switched to the new one',
    fix: 'restart the clients with the new secret ID, then run `plenum credentials retire ROLE`',
  },
  'settings-changed-for-service': {
    happened:
      'warning: the settings file for Astro, MWAA or Composer is out of date. The secret ID or another setting changed after the file was generated',
    fix: 'run `plenum airflow config astro`, `mwaa` or `composer` again, then load the new file with the printed commands',
  },
  'credentials-remaining': {
    happened:
      'warning: the role may still have other valid secret IDs. By default, `plenum credentials retire` revokes a secret ID only if this machine issued its replacement',
    fix: 'revoke each secret ID that is no longer needed with `plenum credentials retire --accessor ACCESSOR`',
  },
  'credentials-locked': {
    happened: 'Vault has temporarily locked a role after several logins with a wrong or retired secret ID',
    fix: 'restart the clients that still use the old secret ID, then [unlock the role](credentials.md#lockout)',
  },
  'credentials-lockout-on': {
    happened:
      "warning: Plenum enabled the AppRole auth method, but could not turn off Vault's lockout feature for it. Repeated failed logins can lock a role",
    fix: 'ask a Vault administrator to [disable the lockout](credentials.md#lockout)',
  },
  'credentials-unknown': {
    happened:
      "none of the hub's secret IDs matches the specified accessor, issuer or machine. The secret ID may already be retired",
    fix: 'run `plenum credentials` to list the secret IDs',
  },
  'credentials-record': {
    happened: "`issued.json` in a role's credential folder is damaged, or was written by a newer version of Plenum",
    fix: 'delete the file. Plenum then loses its list of replaced secret IDs, and treats those IDs as if another machine had issued them',
  },
}
