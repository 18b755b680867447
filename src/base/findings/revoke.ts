/** Error codes for emergency revocations and for lifting them. */
export const REVOKING = {
  'revocation-unknown': {
    happened:
      'nothing with this name was found to revoke in this Vault. With `--lift`, nothing with this name is currently revoked',
    fix: 'find the name with `plenum list`, `plenum people` or `plenum credentials`. Run `plenum revoke` without arguments to see what is revoked',
  },
  'administrator-last': {
    happened: 'the change would leave the cluster without an administrator. Nothing was changed',
    fix: 'add another administrator with `plenum cluster harden --admin NAME`, then log in as the new administrator',
  },
  'revocation-of-self': {
    happened:
      'the revocation would remove the permissions of the token that is running the command. Nothing was changed',
    fix: 'log in as another administrator (see [emergency.md](backups.md#revoke-the-operator-role))',
  },
  'revocation-denied': {
    happened: 'the token is not allowed to write the policies that would block the revoked access. Nothing was changed',
    fix: 'run the command with the `operator` role',
  },
  'revocation-in-force': {
    happened:
      'a revocation is in effect, so Plenum does not update the affected policies or issue new credentials for the revoked name',
    fix: 'when the emergency is over, run `plenum revoke NAME --lift`',
  },
  'revocation-pending': {
    happened: 'a revocation in a confined hub is unfinished, or your login cannot check whether one is pending',
    fix: 'ask the Vault administrator to run the script, then run `plenum revoke NAME` again. To cancel the revocation, pass `--lift` (see [your-own-vault.md](existing-vault.md#revoke-access))',
  },
  'revocation-too-early': {
    happened:
      'lifting the revocation would restore access for credentials or tokens that may have been stolen. Nothing was changed',
    fix: 'follow the steps in the message, or pass `--at-once` to accept the risk (see [emergency.md](../operate/incidents.md#lift-a-revocation))',
  },
  'revocation-format': {
    happened: 'the `# revoked by plenum` line in a policy was edited, or was written by a newer version of Plenum',
    fix: 'use the version of Plenum that wrote the line, or ask a Vault administrator to fix the policy',
  },
}
