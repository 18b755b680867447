/** Serving the web page, and giving people access. */
export const PEOPLE = {
  'ui-needs-tls': {
    happened: 'the page would be served, or a link would lead to it, in plain HTTP beyond this machine',
    mend: 'serve it with `--tls-cert`, `--tls-key` and an https `--url` ([people.md](people.md))',
  },
  'ui-hub-changed': {
    happened: 'plenum.yaml names another Vault, hub or mount than when `plenum ui` started',
    mend: 'restart `plenum ui`',
  },
  'ui-not-built': {
    happened: 'this installation lacks the files of the web page',
    mend: 'run `npm run build` in a clone; otherwise install Plenum again',
  },
  'people-unknown': {
    happened: 'no person or group of this name has access to this environment of the hub',
    mend: '`plenum people` lists the names; a group needs `--group`',
  },
  'people-policy-missing': {
    happened: 'Vault does not have the policy of this role yet; nothing was changed',
    mend: 'let the operator run `plenum apply`',
  },
  'people-name-taken': {
    happened:
      "a policy, auth method, role or group has the name that Plenum needs, and is somebody else's; nothing was changed",
    mend: 'have its owner rename or remove it, then run `plenum apply`',
  },
  'people-project-too-large': {
    happened:
      "a warning: the project's policies would have to name more than 500 paths one by one, and leave these out",
    mend: 'give the role with `--all-projects`, or [keep teams apart](teams.md)',
  },
  'people-changed-meanwhile': {
    happened: 'somebody else changed this person or group after the steps were shown; their change stays',
    mend: 'look at `plenum people`, and run the command again',
  },
  'people-sessions-left': {
    happened:
      "the change is made, but the token may not revoke the person's tokens; each lasts until 8 hours after its sign-in at most",
    mend: 'let an administrator run `vault lease revoke -prefix auth/plenum-HUB/login`',
  },
  'people-no-oidc': {
    happened: '`--group` needs a configured auth method of type `oidc`, and this Vault has none',
    mend: "ask the Vault's administrator, or add people one by one",
  },
  'people-needs-administrator': {
    happened:
      "the token may not see the cluster's administrators, or change the OIDC role or identity groups; the operator's policy does not allow it",
    mend: "run the command with an administrator's token in `VAULT_TOKEN` ([people.md](people.md#groups-of-oidc))",
  },
}
