/** Error codes for `plenum plan`, `plenum apply` and `plenum verify`. */
import { plenum } from './command-line.ts'

export const APPLY = {
  'plan-drifted': {
    happened:
      '`plenum apply` skips the entry. Either someone changed it in Vault without using Plenum, or applying it would revert a field to an earlier value, or the checkout lacks the newest applied commit and would remove something',
    fix: "to keep Vault's value, make the same change in `plenum.yaml` or in the source that it refers to. To replace Vault's value, run `plenum apply --overwrite`",
  },
  'apply-older-checkout': {
    happened:
      'this checkout is behind what was applied, and would put old declarations back. `apply` and `up` write nothing, and other commands warn',
    fix: 'run `git pull`, or merge the applied commit. To roll back, use `git revert`. If the commit was abandoned or rewritten, [supersede it](entries.md#applying-an-older-checkout)',
  },
  'revoked-values-unchecked': {
    happened:
      "warning: Plenum could not fully check whether the new value reuses a revoked secret. The token is not allowed to read the digests of revoked values, so only this entry's history was checked",
    fix: 'run `plenum apply` with the `operator` role. If you use a custom token, grant it `read` on `plenum/<hub>/revoked/`',
  },
  'revoked-values-unreadable': {
    happened:
      'Plenum refuses to write secrets, because it cannot check whether they reuse a revoked value. A record under `plenum/<hub>/revoked/` is damaged, or was written by a newer version of Plenum',
    fix: 'upgrade Plenum, or restore the previous version of the record with `vault kv rollback`',
  },
  'plan-blocked': {
    happened: '`plenum apply` cannot make a change until you fix the problem that blocks it',
    fix: 'follow the hint for the blocked change, then run `plenum plan` again',
  },
  'plan-missing': {
    happened: 'an entry is declared as `external`, but does not exist in Vault',
    fix: "ask the value's owner to write it to Vault, or import it",
  },
  'plan-reference-contested': {
    happened:
      "a project's file now refers to an environment variable, file or Vault path that another project already uses. To share that source, the project needs an `allow` list that includes it",
    fix: "use a different name, or add the name to the project's `allow` list in `plenum.yaml` (see [access.md](access.md#references-in-project-files))",
  },
  'plan-reference-denied': {
    happened: 'the token is not allowed to read the secret that a `vault` reference points to',
    fix: "run `plenum apply` once with a token that can read the secret. That run also adds the secret's path to the policies of the hub's roles",
  },
  'plan-reference-unlisted': {
    happened:
      'warning: teams are isolated, but a project with its own file has no `allow` list to restrict its references. The project can read any environment variable or file, unless another project already uses it',
    fix: 'add an `allow` list for the project in `plenum.yaml` (see [access.md](access.md#references-in-project-files))',
  },
  'plan-shadowed': {
    happened:
      'warning: the entry is also defined in an environment variable, and Airflow falls back to that value if the Vault lookup fails',
    fix: 'remove the environment variable',
  },
  'verify-lookup': {
    happened:
      'Airflow would fail to look up an entry. Plenum reports a warning instead of an error if the lookup would fail only with another version of the provider, or could not be tested from this machine',
    fix: 'run `plenum plan` to see how Vault differs from `plenum.yaml`',
  },
  'verify-role': {
    happened:
      'a role cannot log in, or has more or fewer permissions than expected. This is a warning instead of an error if the role could not be tested from this machine',
    fix: 'run `plenum up` to fix the roles and issue new credentials',
  },
  'airflow-lookup': {
    happened:
      "the running Airflow does not get an entry's current value from Vault. This is a warning instead of an error if Airflow could not be asked",
    fix: 'run `plenum why ID` to see where each container or pod gets the entry from',
  },
  'airflow-backend': {
    happened:
      "Airflow does not use Plenum's secrets backend, so tasks get old values or defaults while Vault is unavailable",
    fix: "[update Airflow's settings](secrets-backend.md#choose-the-backend), and restart it",
  },
  'airflow-old-connection': {
    happened:
      'a running Airflow keeps an outdated copy of a connection [for alerts, DAG bundles or remote logging](secrets-backend.md#alerts-during-an-outage)',
    fix: 'restart Airflow',
  },
  'airflow-option': {
    happened: 'Airflow does not get one of its configuration options from Vault',
    fix: 'map the option to its secret under `airflow.options` in `plenum.yaml`',
  },
  'airflow-pages': {
    happened: "Airflow's Connections and Variables pages do not list Vault's entries, although this version could",
    fix: 'run `plenum upgrade`, then `plenum up` unless the host has joined, and restart the API server',
  },
  'airflow-writer': {
    happened:
      "connections that are saved in Airflow's UI cannot reach Vault, or a process that runs DAG code has the login that writes them",
    fix: 'run `plenum adopt --allow-dirty`, `plenum up` and `docker compose up -d`. For a joined host, run `plenum apply` instead of `up`, and pull there',
  },
  'revoked-values': {
    happened: 'an entry has a value that was revoked',
    fix: 'replace the value with `plenum set` or `plenum rotate`',
  },
  'folder-environment': {
    happened: "this folder's containers read another environment, or the record of that choice is damaged",
    fix: 'pass `-e` with their environment, or change it with `plenum up -e ENV --switch`',
  },
  'backend-replaced': {
    happened: "Airflow has another secrets backend, whose secrets would vanish under Plenum's settings",
    fix: "import them (see [import-sources.md](import-sources.md)), then remove that backend's settings",
  },
  'values-would-change': {
    happened:
      'an Airflow was about to be connected to Vault for the first time, but a value would change or vanish, or could not be compared',
    fix: "keep Airflow's values with `plenum adopt -e ENV --overwrite`, or pass `--accept-vault`",
  },
  'service-env': {
    happened: "a compose service's env file, or a file from `plenum env --out`, lacks a current value",
    fix: 'run the command in the hint, then restart what reads the file',
  },
  'chart-values': {
    happened: "a Helm release's generated values are missing, or differ from what plenum.yaml gives",
    fix: 'run `plenum adopt`, then upgrade the release',
  },
  'container-state': {
    happened: 'a running container has an old value, or reads another environment',
    fix: 'recreate it with `docker compose up -d`',
  },
  'role-files': {
    happened: 'a settings or credentials file that Airflow or a service reads is missing or wrong',
    fix: 'run `plenum up` to rewrite the file, then restart its clients',
  },
  'role-secret-id': {
    happened: 'a role in use has no live secret ID',
    fix: "invite the host of the role's clients, or issue one with `plenum credentials renew ROLE` and give it to them. For a local Vault, run `plenum up`",
  },
  'rotation-admins': {
    happened: "tasks or services can read a rotation rule's `admin`",
    fix: 'keep it in [a service secret](access.md#rotation-admins), run `plenum apply`, then rotate it',
  },
  'verify-backend': {
    happened:
      'with `--airflow`, both Plenum and Airflow looked up the same entry with the same Vault role, but got different results',
    fix: 'remove any conflicting settings that the message lists, then start Airflow with the output of `plenum airflow config`',
  },
  'apply-left-to-operator': {
    happened:
      'warning: the Vault configuration for the web UI and its users was skipped, because the token is not allowed to write it. All other changes are still applied',
    fix: 'ask someone with the `operator` role to run `plenum apply` once. If the environment sets `confined: true`, send the output of `plenum admin` to the Vault administrator',
  },
  'administrator-needed': {
    happened:
      "only the Vault administrator can make this change. The environment sets `confined: true`, which limits Plenum's permissions in Vault",
    fix: 'send the printed commands, or the output of `plenum admin`, to the Vault administrator (see [existing-vault.md](../operate/existing-vault.md#share-vault-with-other-teams))',
  },
  'apply-no-prompt': {
    happened: 'Plenum needs to prompt for a value, but is not running in a terminal',
    fix: 'run `plenum apply` in a terminal, or pipe each value to `plenum set ID FIELD --yes`',
    hint: (): string =>
      `run ${plenum('apply')} in a terminal to enter the value, or pipe it to ${plenum('set ID FIELD --yes')}`,
  },
  'apply-empty-answer': {
    happened: 'you entered an empty value at a prompt, and Plenum does not write empty secrets',
    fix: 'run the command again and enter a value',
  },
  'value-malformed': {
    happened: 'a key file, PEM data, the Fernet key or a `conn_type` is malformed, or a `prompt` field has no value',
    fix: "fix the value at its source. To store a file's entire contents, run `plenum set ID FIELD --from-file PATH`",
  },
  'apply-no-source': {
    happened: 'a `vault` reference points to an entry or field that does not exist, so there is no value to write',
    fix: 'write the referenced entry first, then run `plenum apply` again',
  },
  'apply-source-type': {
    happened: 'a `vault` reference points to a value of the wrong type: the field requires a string or a port number',
    fix: 'fix the value in Vault, or refer to a different value',
  },
  'apply-other-hub': {
    happened:
      'the plan was created from a different `plenum.yaml`: it would write an item that this hub does not declare',
    fix: 'apply the plan to the same hub that it was created for',
  },
  'apply-alphabet': {
    happened: 'the alphabet of a `generate` reference has fewer than 2 or more than 256 distinct characters',
    fix: 'use an alphabet with 2 to 256 distinct characters',
  },
}
