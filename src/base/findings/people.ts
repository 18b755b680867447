/** Error codes for serving the web UI and managing user access. */
export const PEOPLE = {
  'ui-needs-tls': {
    happened:
      'other machines would reach the web UI over plain HTTP. Either the web UI is served without TLS, or its URL starts with `http://`',
    fix: 'serve the web UI with `--tls-cert`, `--tls-key` and an https `--url` (see [team.md](../guides/team.md))',
  },
  'ui-hub-changed': {
    happened: 'the Vault, hub or mount in plenum.yaml has changed since `plenum ui` started',
    fix: 'restart `plenum ui`',
  },
  'ui-not-built': {
    happened: 'the web UI files are missing from this installation',
    fix: 'if you run Plenum from a git clone, run `npm run build`. Otherwise, reinstall Plenum',
  },
  'people-unknown': {
    happened: 'no person or group with this name has access to the environment',
    fix: 'run `plenum people` to list the names. For a group, pass `--group`',
  },
  'people-policy-missing': {
    happened: 'the policy for this role does not exist in Vault yet. Nothing was changed',
    fix: "ask the hub's operator to run `plenum apply`",
  },
  'people-name-taken': {
    happened:
      'Plenum needs to create a policy, auth method, role or group, but one with the same name already exists and belongs to someone else. Nothing was changed',
    fix: 'ask the owner of the conflicting object to rename or remove it, then run `plenum apply`',
  },
  'people-project-too-large': {
    happened:
      "warning: the project has more than 500 paths that need individual policy rules. These paths were left out of the project's policies",
    fix: 'grant the role with `--all-projects`, or [isolate the teams](../guides/team-isolation.md)',
  },
  'people-changed-meanwhile': {
    happened:
      "another user changed the access of this person or group after Plenum showed its plan. The other user's change was kept",
    fix: 'check the current state with `plenum people`, then run the command again',
  },
  'people-sessions-left': {
    happened:
      "the change was made, but your token is not allowed to revoke the person's existing tokens. Each token expires at most 8 hours after login",
    fix: 'ask a Vault administrator to run `vault lease revoke -prefix auth/plenum-HUB/login`',
  },
  'people-incomplete': {
    happened:
      "warning: others may have the hub's policies through an auth method, entity or group that your token may not read, or through a type of auth method that Plenum cannot search",
    fix: "run `plenum people` with an administrator's token",
  },
  'people-no-oidc': {
    happened: '`--group` requires a configured `oidc` auth method, and this Vault has none',
    fix: 'ask the Vault administrator to configure OIDC, or add people individually',
  },
  'people-needs-administrator': {
    happened:
      "the token is not allowed to list the cluster's administrators, or to change the OIDC role or identity groups. The `operator` role does not have these permissions",
    fix: "run the command with an administrator's token in `VAULT_TOKEN` (see [access.md](access.md#oidc-groups))",
  },
}
