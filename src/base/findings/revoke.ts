/** Error codes for emergency revocations and for lifting them. */
import { plenum } from './command-line.ts'

export const REVOKING = {
  'revocation-unknown': {
    happened:
      'the name does not match anything that can be revoked in this Vault. With `--lift`, the name does not match an active revocation',
    fix: 'find the name with `plenum list`, `plenum people` or `plenum credentials`. Run `plenum revoke` without arguments to see what is revoked',
  },
  'administrator-last': {
    happened: 'the change would leave the cluster without an administrator. Nothing was changed',
    fix: 'add another administrator with `plenum cluster harden --admin NAME`, then log in as the new administrator',
  },
  'revocation-of-self': {
    happened:
      'the revocation would remove the permissions of the token that is running the command. Nothing was changed',
    fix: 'log in as another administrator (see [backups.md](backups.md#revoke-the-operator-role))',
  },
  'revocation-denied': {
    happened:
      'your token lacks a permission that the revocation needs. If the token cannot write policies, nothing was changed. If it cannot revoke some credentials or tokens, the revocation is incomplete',
    fix: 'run the command with the `operator` role',
  },
  'revocation-unconfirmed': {
    happened:
      "with `airflow_auth: external`, Airflow did not confirm that Vault denies it the revoked entries. The deny rules are written, but they apply only to a login that has the hub's Airflow policy",
    fix: "attach that policy to Airflow's login, restart Airflow, and run the command again. If Plenum cannot ask Airflow, check that a task's lookup fails",
  },
  'tokens-unreadable': {
    happened:
      'warning: Vault lists a token but refuses to look it up, although your token has the permission. HashiCorp Vault does this after some changes of leader. Plenum skipped that token and handled the others',
    fix: 'run `vault token revoke -accessor ACCESSOR` as an administrator',
  },
  'revocation-in-force': {
    happened:
      "`plenum revoke NAME` has blocked NAME's access. Until the revocation is lifted, Plenum does not update policies or issue credentials for NAME",
    fix: 'when the emergency is over, run `plenum revoke NAME --lift`',
  },
  'revocation-not-enforced': {
    happened:
      'a policy lacks the deny rules of an active revocation. The policy was overwritten by an interrupted command, an older version of Plenum or another tool',
    hint: (): string => `run ${plenum('revoke NAME')} again, or pass \`--lift\` if the revocation should end`,
  },
  'revocation-pending': {
    happened:
      'a revocation is unfinished, or your token is not allowed to check for unfinished revocations. If `plenum.yaml` sets `confined: true`, Plenum cannot change policies, so the Vault administrator must complete each revocation',
    fix: 'ask the Vault administrator to run the script from `plenum revoke`, then run `plenum revoke NAME` again. To cancel the revocation, pass `--lift` (see [existing-vault.md](existing-vault.md#revoke-access))',
  },
  'value-revoked': {
    happened:
      'the command would serve a revoked value again, by writing it, undeleting it, lifting its revocation or undoing an adoption. No flag overrides this',
    fix: 'replace the value with `plenum set` or `plenum rotate`. If the revocation was a false alarm, run `plenum revoke NAME --accept` first',
  },
  'revocation-too-early': {
    happened:
      'it is too early to lift the revocation: any stolen credentials or tokens could work again. Nothing was changed',
    fix: 'follow the steps in the message, or pass `--at-once` to accept the risk (see [incidents.md](../operate/incidents.md#lift-a-revocation))',
  },
  'revocation-format': {
    happened: 'the `# revoked by plenum` line in a policy was edited, or was written by a newer version of Plenum',
    fix: 'use the version of Plenum that recorded the revocation, or ask a Vault administrator to fix the policy',
  },
}
