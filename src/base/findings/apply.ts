/** What a plan or a verification has found, and why a plan could not be carried out. */
export const APPLY = {
  'plan-drifted': {
    happened:
      'somebody else changed the entry in Vault, or a field would go back to an earlier value; `apply` skips it',
    mend: 'update `plenum.yaml` or the source of the value, or run `plenum apply --overwrite`',
  },
  'plan-sample-value': {
    happened:
      'warning: an environment that is not embedded gets a new secret or a changed setting from a sample file such as `.env.example`',
    mend: 'set the real value in the environment, or in a file that comes earlier in `env_files`',
  },
  'revoked-values-unchecked': {
    happened: "warning: the token may not read the digests of revoked values, so only the entry's history was checked",
    mend: 'run `plenum apply` as the operator; give a token of your own `read` on `plenum/<hub>/revoked/`',
  },
  'revoked-values-unreadable': {
    happened: 'a record below `plenum/<hub>/revoked/` is damaged or has a newer format, so no secret is written',
    mend: 'upgrade Plenum, or restore the previous version of the record with `vault kv rollback`',
  },
  'plan-blocked': {
    happened: '`apply` cannot make this change until a person has cleared the way',
    mend: 'do what the hint says, and plan again',
  },
  'plan-missing': {
    happened: 'an entry is declared `external`, and Vault does not have it',
    mend: 'let whoever holds the value write it, or import it',
  },
  'plan-reference-contested': {
    happened:
      'a project with its own file and no `allow` list has a new reference to a variable, file or Vault path that another project uses',
    mend: 'use another name, or list it under `allow` in `plenum.yaml`, as [teams.md](teams.md#references-in-a-teams-file) shows',
  },
  'plan-reference-denied': {
    happened: 'this token may not read the source of a `vault` reference',
    mend: "apply once with a token that may read it, which also adds the path to the policies of the hub's roles",
  },
  'plan-reference-unlisted': {
    happened:
      'warning: teams are apart, and a project with its own file has no `allow` list, so it can name any variable or file that no other project uses yet',
    mend: 'give the project a list in `plenum.yaml`, as [teams.md](teams.md#references-in-a-teams-file) shows',
  },
  'plan-shadowed': {
    happened: 'warning: an environment variable has this object too, and Airflow uses that value when Vault fails',
    mend: 'remove the variable',
  },
  'verify-lookup': {
    happened:
      'Airflow does not get this object; as a warning: another provider version would not, or it could not be tried here',
    mend: '`plenum plan` shows what differs from `plenum.yaml`',
  },
  'verify-role': {
    happened:
      'a role cannot log in, or has more or fewer rights than it should; as a warning: it could not be tried here',
    mend: '`plenum up` corrects roles and issues new credentials',
  },
  'verify-backend': {
    happened: 'the Airflow of `--airflow` gets something else than Plenum does with the same role',
    mend: 'start it with the settings that `plenum airflow config` prints, and remove those that the message names',
  },
  'apply-left-to-operator': {
    happened: 'warning: this token may not write what the web page and its people need; everything else goes on',
    mend: 'let the operator run `plenum apply` once; in a confined hub, give the output of `plenum admin` to the administrator',
  },
  'administrator-needed': {
    happened: "the environment is confined, and only Vault's administrator can make this change",
    mend: 'give the administrator the printed commands, or the output of `plenum admin`; see [your-own-vault.md](your-own-vault.md#a-confined-hub)',
  },
  'apply-no-prompt': {
    happened: 'Plenum has to ask for a value, but there is no terminal',
    mend: 'run `plenum apply` in a terminal, or pipe each value to `plenum set ID FIELD --yes`',
    hint: '`plenum apply` on a terminal asks for it; `plenum set ID FIELD --yes` reads it from a pipe',
  },
  'apply-empty-answer': {
    happened: 'you gave an empty answer to a question, and Plenum writes no empty secret',
    mend: 'run it again and enter a value',
  },
  'value-malformed': {
    happened: 'a key file, a PEM text, the Fernet key or a `conn_type` is malformed, or a `prompt` field has no value',
    mend: 'correct the value at its source; `plenum set ID FIELD --from-file PATH` stores a file whole',
  },
  'apply-no-source': {
    happened: 'a `vault` reference names an entry or field that does not exist, so that there is no value to write',
    mend: 'write that entry first, then run `plenum apply` again',
  },
  'apply-source-type': {
    happened:
      'the value that a `vault` reference leads to cannot be used in this field, because it is not text, or not a port',
    mend: 'correct the value in Vault, or refer to another one',
  },
  'apply-other-hub': {
    happened: 'the plan names something that this hub does not declare',
    mend: 'make the plan and apply it with the same hub',
  },
  'apply-alphabet': {
    happened: '`generate` has an alphabet of fewer than 2 or more than 256 different characters',
    mend: 'give it another alphabet',
  },
}
