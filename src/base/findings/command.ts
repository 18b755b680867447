/** Error codes for invalid command lines and for problems on the local machine. */
export const COMMAND = {
  'call-wrong': {
    happened:
      'the command line has an unknown command or option, or a missing or invalid argument. Nothing was changed',
    fix: 'run the command with `--help` to see its usage',
  },
  'hub-not-found': {
    happened: 'no `plenum.yaml` was found in the current folder or its parents, or at the path passed to `--hub`',
    fix: "change to your hub's folder or pass it with `--hub`. To create a hub, run `plenum init` or `plenum adopt`",
  },
  'hub-unreadable': {
    happened: '`plenum.yaml` exists, but Plenum cannot read it',
    fix: 'make sure that you have permission to read the file. If `plenum.yaml` is a folder, rename it',
  },
  'upgrade-needed': {
    happened: 'a file, a store or a Vault has a form that an earlier release of Plenum wrote',
    fix: 'run `plenum upgrade` for the environment. A shared Vault needs the `operator` role (see [upgrade.md](../operate/upgrade.md))',
  },
  'upgrade-unfinished': {
    happened: '`plenum upgrade` ran a step, but still finds the old form afterwards',
    fix: 'fix the causes of the warnings above, and run `plenum upgrade` again',
  },
  'address-untrusted': {
    happened:
      'a file in this folder specifies a Vault or database address that you have not approved yet. Plenum did not send credentials to that address',
    fix: 'if you [trust the folder](cli.md#trusted-folders), confirm the prompt in a terminal or pass `--trust`',
  },
  'teams-interruption': {
    happened:
      'the plan was not applied, because running tasks would lose access to their secrets. Possible causes: changing team isolation without the intermediate `teams: moving` step, renaming a team, removing a team that shares entries, or a change that needs new worker settings',
    fix: 'follow the steps in the hint (see [team-isolation.md](../guides/team-isolation.md)), or pass `--at-once` to apply the plan anyway',
  },
  'teams-same-id': {
    happened:
      "warning: a new entry has the same id as an entry in another team's folder, so each team will have a separate entry with that id",
    fix: 'choose another id, or ask someone with the `operator` role to transfer the existing entry with `--hand-over` (see [access.md](access.md#id-conflicts-between-teams))',
  },
  'teams-whole-hub-first': {
    happened:
      'the team isolation settings in `plenum.yaml` have not been applied to Vault yet. Apply them before you run `plenum import` or any command with `--project`. Nothing was changed',
    fix: 'ask someone with the `operator` role to run `plenum apply` without `--project`',
  },
  'environment-unknown': {
    happened: 'the specified environment is not declared in `plenum.yaml`',
    fix: 'choose another environment with `-e`, or declare it under `environments`',
  },
  'environment-undeclared': {
    happened:
      "warning: `dev` is not listed under `environments`. It works only because this machine still has the embedded server's data for `dev`",
    fix: 'add `dev: { vault: embedded }` under `environments`',
  },
  'project-unknown': {
    happened: 'the project specified with `--project` is not declared in `plenum.yaml`',
    fix: 'choose one of the projects listed in the message',
  },
  'embedded-not-running': {
    happened: 'the embedded server for this environment is not running, so secrets cannot be read or written',
    fix: 'run `plenum up` in another terminal or with `--detach`, or choose another environment with `-e`',
  },
  'stores-unreadable': {
    happened:
      '`stores.json` is damaged, or was written by a newer version of Plenum. This file records which embedded store each environment uses',
    fix: 'restore the file from a backup, or use the version of Plenum that wrote it',
  },
  'environment-auth': {
    happened:
      "the environment's `auth` setting refers to an environment variable that is not set, or to a file that cannot be read",
    fix: 'set the environment variable, fix the file, or run `plenum login`',
  },
  'token-missing': {
    happened: 'Plenum has no token for this Vault',
    fix: 'run `plenum login`, set `VAULT_TOKEN`, or declare `auth` for the environment',
  },
  'login-refused': {
    happened: 'Vault or the identity provider rejected the login, or the login could not be completed',
    fix: 'check the username, password and environment. Five failed attempts lock the user out for 15 minutes (see [team.md](../guides/team.md#log-in))',
  },
  'own-login': {
    happened:
      "`plenum exec` or `plenum env` is using your personal Vault token, because the project's credentials are not on this machine",
    fix: 'if this is your own computer, no action is needed. For a deployed service, set up its [credential folder](../guides/services.md)',
  },
  'login-expired': {
    happened: 'your Vault session has expired or was revoked',
    fix: 'run `plenum login`',
  },
  'invite-unusable': {
    happened: 'the invite link has expired, was already used or replaced, or is for a different Vault',
    fix: 'ask someone with the `operator` role for a new link (`plenum people link NAME`)',
  },
  'login-not-revoked': {
    happened: 'your saved token was deleted from this machine, but Vault did not revoke it',
    fix: 'wait for the token to expire, or ask someone with the `operator` role to run `plenum people link NAME`. That command revokes your sessions and your password, and creates a new invite link',
  },
  'operator-credentials-missing': {
    happened:
      "the credentials of the `operator` role are missing from Plenum's configuration folder. Plenum needs them to administer the embedded server",
    fix: 'run `plenum down`, then `plenum up` to issue new credentials. Alternatively, set `VAULT_TOKEN`',
  },
  'credentials-missing': {
    happened: "a role's credentials were not found on this machine",
    fix: 'run `plenum up` for a local Vault, or `plenum credentials renew ROLE` for an external one. If you meant to use the embedded server but `VAULT_ADDR` points elsewhere, unset `VAULT_ADDR`',
  },
  'platform-token-missing': {
    happened:
      "a role logs in to Vault with a token file, such as a pod's service account token, but the file does not exist on this machine",
    fix: "run the command where Airflow runs, for example in a pod that uses Airflow's service account",
  },
  'role-missing': {
    happened: 'Plenum needs to issue credentials for a role that does not exist in Vault',
    fix: 'run `plenum apply` to create the role. If the role is still missing, run `plenum plan` to see why',
  },
  'apply-unconfirmed': {
    happened: 'the changes require confirmation, but Plenum is not running in a terminal. Nothing was changed',
    fix: 'review the changes with `plenum plan`, then pass `--yes`',
  },
  interrupted: {
    happened: 'the command was interrupted by Ctrl-C or a signal, or was cancelled at a prompt',
    fix: 'run the command again to continue where it stopped',
  },
  'server-storage': {
    happened: '`plenum server` was started with no storage location, or with more than one',
    fix: 'specify exactly one of `--data` and `--dev`',
  },
  'server-built-in': {
    happened: "this host runs Plenum's built-in production server, which needs Plenum 0.4.0. Nothing was changed",
    fix: 'reinstall Plenum 0.4.0 on the host, and [move the server to OpenBao](../operate/upgrade.md#move-from-the-built-in-server-to-openbao)',
  },
  'server-config': {
    happened: "an installed node's `server.hcl` has a syntax error, or no listener with TLS",
    fix: 'fix the file, and run the command again',
  },
  'up-detached-failed': {
    happened: 'the background process exited before the server was ready',
    fix: "find the cause in the store's `server.log`, fix it, and run `plenum up` again",
  },
  'down-timeout': {
    happened: 'the server did not stop within 15 s',
    fix: "check the store's `server.log` for the cause. You can stop the server with `kill -9` without losing any acknowledged writes",
  },
  'python-not-started': {
    happened: 'the Python interpreter passed to `plenum verify --airflow` cannot be started',
    fix: 'pass the interpreter that Airflow runs with, for example `--airflow ~/airflow/venv/bin/python`',
  },
  'python-backend-broken': {
    happened:
      '`plenum verify --airflow` found that Airflow cannot create its secrets backend, and so cannot read from Vault. The message names the setting that holds the backend kwargs',
    fix: 'pass a Python interpreter that has Airflow and the HashiCorp provider installed. Also make sure that the backend kwargs are a valid JSON object',
  },
  'file-not-regular': {
    happened: 'a file that Plenum wrote has been replaced by a pipe or device',
    fix: 'delete the pipe or device, or restore the file',
  },
  'file-not-text': {
    happened: 'a file is neither valid UTF-8, nor UTF-16 with a byte order mark, so Plenum read nothing from it',
    fix: 'save the file as UTF-8, or retype the line that the message names',
  },
  'file-too-large': {
    happened: 'a file exceeds the size limit for its type, so Plenum did not read it',
    fix: 'check that you specified the right file. If the file is damaged, restore it',
  },
  'file-unwritable': {
    happened: 'Plenum cannot write the `pid_file`, or a file in `.plenum` or the configuration folder',
    fix: 'free up disk space, or make sure that you have permission to write to the folder',
  },
  'wsl-required': {
    happened: 'the command needs file permissions, durable writes or programs that native Windows does not have',
    fix: 'install and run Plenum inside WSL 2, and keep the project outside `/mnt/c`',
  },
  system: {
    happened: 'the operating system denied access to a file, folder or socket',
    fix: 'check the owner, permissions and free disk space of the path in the message',
  },
  internal: {
    happened:
      'Plenum encountered a bug. If a server returns this code, a request failed and the reason is withheld from the client',
    fix: "report the bug and include the output of `--debug`. For a failed request, check the server's log for the reason",
    hint: 'this is a bug in Plenum: please report it and include the output of --debug',
  },
}
