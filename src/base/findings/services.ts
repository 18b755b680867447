/** Giving secrets to a program. */
export const SERVICES = {
  'variable-collision': {
    happened: 'two fields would be the same variable, or the environment has that variable with another value',
    mend: 'rename a field or choose with `--secret`; for the environment add `--existing keep` or `--existing replace`',
  },
  'variable-reserved': {
    happened: 'a field would be a variable that changes how programs run, such as `LD_PRELOAD`',
    mend: 'rename it, or add `--prefix`',
  },
  'variable-unfit': {
    happened:
      'a value is too large for a variable, has a character that its reader refuses, or is not the base64 that is declared',
    mend: 'let `plenum exec` pass it as a file, or correct it',
  },
  'exec-files': {
    happened: 'a secret needs a file, and the memory disk is missing, full or not writable',
    mend: 'make room, or name another folder with `--files-in`',
  },
  'airflow-provider-missing': {
    happened: 'the Python of the command has Airflow, but not `apache-airflow-providers-hashicorp`',
    mend: 'install the provider with the command in the message',
  },
  'airflow-provider-old': {
    happened:
      "with `teams: apart`, the installed provider is older than 4.8 and cannot read the hub's folder of shared entries",
    mend: 'upgrade the provider, or declare the older version in plenum.yaml and apply: each team then gets copies',
  },
  'exec-not-found': { happened: 'the program is not there (exit status 127)', mend: 'check its name and `PATH`' },
  'exec-not-stopped': {
    happened: 'a process of the program still runs after SIGKILL, or the processes cannot be listed',
    mend: 'stop it yourself; Plenum cannot signal a process of another user',
  },
  'exec-not-started': {
    happened: 'the system refused to start the program (exit status 126)',
    mend: 'make it executable; after `E2BIG`, pass less with `--secret` or `--file`',
  },
}
