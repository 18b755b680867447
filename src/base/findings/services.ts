/** Error codes for passing secrets to a program. */
export const SERVICES = {
  'variable-collision': {
    happened: 'two fields map to the same environment variable, or the variable is already set to a different value',
    fix: 'rename one of the fields, or select specific secrets with `--secret`. If the variable is already set, pass `--existing keep` or `--existing replace`',
  },
  'variable-reserved': {
    happened: 'a field maps to an environment variable that changes how programs run, such as `LD_PRELOAD`',
    fix: 'rename the field, or pass `--prefix`',
  },
  'variable-unfit': {
    happened:
      'a value cannot be passed in an environment variable. It is too large, contains a character that the output format does not support, or is wrongly declared as base64',
    fix: 'use `plenum exec` to pass the value as a file, or fix the value',
  },
  'exec-files': {
    happened: 'a secret must be passed as a file, but the in-memory file system is missing, full or not writable',
    fix: 'free up space, or choose another folder with `--files-in`',
  },
  'airflow-provider-missing': {
    happened: "the command's Python environment has Airflow installed, but not `apache-airflow-providers-hashicorp`",
    fix: 'install the provider with the command in the message',
  },
  'airflow-needs-wheel': {
    happened: "Plenum cannot put its secrets backend on this Airflow's PYTHONPATH",
    fix: 'install the wheel plenum-airflow for every Airflow process, and set `airflow.backend: wheel` in plenum.yaml',
  },
  'airflow-provider-old': {
    happened:
      'the hub uses `teams: apart`, but the installed HashiCorp provider is older than 4.8 and cannot read the folder of shared entries',
    fix: 'upgrade the provider. Alternatively, declare the installed provider version in plenum.yaml and run `plenum apply`. Each team then gets its own copies of the shared entries',
  },
  'exec-not-found': {
    happened: 'the program was not found (exit status 127)',
    fix: 'check the program name and `PATH`',
  },
  'exec-not-stopped': {
    happened: "one of the program's processes is still running after SIGKILL, or Plenum cannot list the processes",
    fix: "stop the process manually. Plenum cannot send signals to another user's processes",
  },
  'exec-not-started': {
    happened: 'the operating system could not start the program (exit status 126)',
    fix: 'make sure that the program is executable. If the error is `E2BIG`, select fewer secrets with `--secret`, or pass large ones as files with `--file`',
  },
}
