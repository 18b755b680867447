/** Wrong calls of a command, and what the machine did not let it do. */
export const COMMAND = {
  'call-wrong': {
    happened: 'the command line has an unknown command or option, or an argument is missing or wrong; nothing was done',
    mend: '`--help` of the command shows what it takes',
  },
  'hub-not-found': {
    happened: 'there is no `plenum.yaml` in this folder, in a folder above it, or where `--hub` points',
    mend: 'create a hub with `plenum init` or `plenum adopt`; or go to the folder of your hub, or name it with `--hub`',
  },
  'hub-unreadable': {
    happened: '`plenum.yaml` exists, but Plenum cannot read it',
    mend: 'give yourself the right to read the file; if a folder has that name, rename the folder',
  },
  'address-untrusted': {
    happened:
      "the folder's files name a Vault or database that you have not accepted for this folder; no credential was sent to it",
    mend: 'if you [trust the folder](trust.md), answer yes in a terminal or add `--trust`',
  },
  'teams-interruption': {
    happened:
      'the plan would take secrets from running tasks: it leaves out `teams: moving`, renames a team, removes one that shares objects, or needs new settings on the workers; nothing was changed',
    mend: 'take the steps of the hint ([teams.md](teams.md)); `--at-once` carries the plan out as it is',
  },
  'teams-older-versions': {
    happened:
      "warning: an earlier release let this team's pipeline read the original of a shared entry, with the versions from before it was shared",
    mend: 'let whoever runs the hub run `plenum apply` without `--project`',
  },
  'teams-same-id': {
    happened:
      'warning: a new entry has the id of one that another team keeps in its own folder; each team gets its own',
    mend: 'choose another id, or let the operator move that entry with `--hand-over` ([teams.md](teams.md#who-owns-an-id))',
  },
  'teams-whole-hub-first': {
    happened:
      '`--project`, an import or sync met a Vault whose walls are not yet those of `plenum.yaml`; nothing was changed',
    mend: 'let whoever runs the hub run `plenum apply` without `--project`',
  },
  'environment-unknown': {
    happened: '`plenum.yaml` has no environment of that name',
    mend: 'choose another environment with `-e`, or declare this one below `environments`',
  },
  'environment-undeclared': {
    happened: 'warning: `environments` does not list `dev`, which works only because this machine still has its store',
    mend: 'add `dev: { vault: embedded }` under `environments`',
  },
  'project-unknown': {
    happened: '`plenum.yaml` has no project of the name that `--project` gives',
    mend: 'choose one of the projects that the message lists',
  },
  'embedded-not-running': {
    happened:
      'this environment uses the embedded server, which is not running, so that no secret can be read or written',
    mend: 'start the server with `plenum up`, in another terminal or with `--detach`; or choose another environment with `-e`',
  },
  'stores-unreadable': {
    happened:
      '`.plenum/stores.json`, which records the store of each environment, is damaged or was written by a later version of Plenum',
    mend: 'restore the file from a backup, or use the version of Plenum that wrote it',
  },
  'environment-auth': {
    happened: '`auth` of this environment refers to a variable that is not set, or to a file that cannot be read',
    mend: 'set the variable or correct the file; or run `plenum login`',
  },
  'token-missing': {
    happened: 'Plenum has no token for this Vault',
    mend: 'run `plenum login`, set `VAULT_TOKEN`, or declare `auth` for the environment',
  },
  'login-refused': {
    happened: 'Vault or the identity provider refused the login, or the login could not be completed',
    mend: 'check the name, password and environment; five failed attempts lock a name for 15 minutes. See [people.md](people.md#log-in)',
  },
  'own-login': {
    happened: 'this machine has no credential folder for the project, so `exec` or `env` uses your own login',
    mend: 'nothing, on your own computer; give a deployed service its [credential folder](services.md)',
  },
  'login-expired': {
    happened: 'your login has expired or was revoked',
    mend: 'run `plenum login`',
  },
  'invite-unusable': {
    happened: 'the invite link has expired, was used or replaced, or is for another Vault',
    mend: 'ask the operator to run `plenum people link NAME`',
  },
  'login-not-revoked': {
    happened: 'the login was removed from this machine, but Vault did not revoke its token',
    mend: 'wait until it expires, or ask the operator to run `plenum people link NAME`, which ends your sessions',
  },
  'operator-credentials-missing': {
    happened:
      'the configuration folder does not have the credentials with which Plenum administers this embedded store',
    mend: 'run `plenum down`, then `plenum up`, which issues new credentials; or give a token with `VAULT_TOKEN`',
  },
  'credentials-missing': {
    happened: 'the credentials of a role are not on this machine',
    mend: 'run `plenum up -e <environment>`, which issues new ones; if `VAULT_ADDR` points to another server than the embedded one, unset it',
  },
  'platform-token-missing': {
    happened:
      'a role logs in with a token of its platform, such as that of a pod, and this machine does not have the file with that token',
    mend: 'run the command where Airflow runs, for example in a pod with its service account',
  },
  'role-missing': {
    happened: 'Plenum has to issue credentials for a role that does not exist in Vault',
    mend: 'run `plenum apply`, which creates the role; if it does not, `plenum plan` says why',
  },
  'apply-unconfirmed': {
    happened:
      'there are changes to make, but no terminal on which Plenum could ask you to confirm them; nothing was changed',
    mend: 'look at the changes with `plenum plan`, then add `--yes`',
  },
  interrupted: {
    happened: 'the command was ended by Ctrl-C, by a signal, or by you at a question',
    mend: 'run it again: it continues where it stopped',
  },
  'server-storage': {
    happened: '`plenum server` was given no place for its store, or more than one',
    mend: 'give exactly one of `--data`, `storage` in the configuration, and `--dev`',
  },
  'server-dev-tls': {
    happened:
      'the folder in which `plenum server --dev-tls` writes its certificate already has such files, which are not overwritten',
    mend: 'remove the files, or name another folder with `--dev-tls-cert-dir`',
  },
  'server-listeners': {
    happened: '`plenum server` was given its address twice, or an address that it cannot read',
    mend: 'give the address once, as `HOST:PORT`, in the configuration or as an option',
  },
  'server-pid-file': {
    happened: 'the folder for `pid_file` does not exist',
    mend: 'create the folder for the user that the server runs as, or name another file',
  },
  'server-config': {
    happened:
      'the configuration of `plenum server` cannot be parsed, or has a key that this server does not know; the server does not start',
    mend: 'correct the file at the line and column that the message names; [server.md](server.md) has an example',
  },
  'up-detached-failed': {
    happened: 'the background process ended before the server was ready',
    mend: 'read the reason in `.plenum/server.log`, correct it, and run `plenum up` again',
  },
  'down-timeout': {
    happened: 'the server did not stop within 15 s',
    mend: 'look for the reason in `.plenum/server.log`; you may end the server with `kill -9`, which loses no acknowledged write',
  },
  'python-not-started': {
    happened: 'the Python interpreter that `verify --airflow` names cannot be started',
    mend: 'name the one that Airflow runs with, for example `--airflow ~/airflow/venv/bin/python`',
  },
  'python-backend-broken': {
    happened:
      'the Airflow of `verify --airflow` cannot create its secrets backend, and would read nothing from Vault; the message names the setting with the keyword arguments of the backend',
    mend: 'name the Python interpreter that has Airflow and the hashicorp provider; correct the setting, which has to be a JSON object',
  },
  'file-not-regular': {
    happened: 'a pipe or device is in the place of a file that Plenum wrote',
    mend: 'remove it, or restore the file',
  },
  'file-too-large': {
    happened: 'a file is larger than the limit for its kind, so it was not read',
    mend: 'check that it is the right file; if it is damaged, restore it',
  },
  'file-unwritable': {
    happened: 'Plenum cannot write a file in `.plenum` or in the configuration folder, or the `pid_file`',
    mend: 'free space on the disk, or give yourself the right to write to the folder',
  },
  system: {
    happened: 'the operating system refused access to a file, a folder or a socket',
    mend: 'check the path in the message: its owner, its permissions, and the free space of its disk',
  },
  internal: {
    happened: 'Plenum has a bug; as the answer of a server: a request failed, and clients are not told why',
    mend: 'report the bug with the output of `--debug`; for a request, read the reason in the log of the server',
    hint: 'this is a bug in plenum: please report it, with the output of --debug',
  },
}
