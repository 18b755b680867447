/** What an import says about the files of a deployment: compose, Dockerfiles, Helm, exports, the Astro CLI. */
export const FILES = {
  'import-bad-line': {
    happened: 'a line does not have the form `KEY=value`, or is not UTF-8; Plenum read all other lines',
    mend: 'correct the line',
  },
  'import-compose-variable': {
    happened:
      'a value in a compose or env file needs a variable that is unset or empty, or contains a `${…}` that compose does not understand',
    mend: 'set the variable in the environment or in `.env`; for a literal dollar sign write `$$`, or in an env file use single quotes',
  },
  'import-compose-shape': {
    happened: 'compose would refuse a part of this compose file; Plenum read the rest',
    mend: 'correct that part; `docker compose config` shows the same error',
  },
  'import-compose-file': {
    happened:
      'a file that a compose file names cannot be read; as a warning: the file belongs to a `config`, which is not imported',
    mend: 'make the file available and import again; if a `config` holds a secret, write it to Vault by hand',
  },
  'import-compose-external': {
    happened: 'a secret or config is not kept in the compose file but elsewhere, where Plenum cannot read it',
    mend: 'write its value to Vault by hand',
  },
  'import-compose-extends': {
    happened:
      'a service extends another one that does not exist, or that extends the first one in turn; Plenum read the service without it',
    mend: 'correct `extends`',
  },
  'import-compose-include': {
    happened: 'a compose file includes a file that does not exist, or that includes the first one in turn',
    mend: 'correct the path, or name the files on the command line',
  },
  'import-compose-documents': {
    happened: 'a compose file has several YAML documents, of which older versions of compose only read the first',
    mend: 'join them into one document',
  },
  'import-compose-differs': {
    happened: 'several services have different values for the same name',
    mend: 'for a variable of their own programs there is nothing to do: each service keeps its value; a connection or variable of Airflow needs one value, or an id for each value',
  },
  'import-compose-command': {
    happened: 'a service runs a command that adds connections or variables to Airflow',
    mend: "import Airflow's database after the command has run, then remove the command",
  },
  'import-dockerfile-value': {
    happened:
      'the value of an `ENV` or `ARG` is only known during a build, or Plenum cannot read it; it was not imported',
    mend: 'put a value with a dollar sign in single quotes; write a secret to Vault by hand',
  },
  'import-devcontainer-variable': {
    happened:
      'a value in devcontainer.json is only known to the editor, or needs a variable that is not set; it was not imported',
    mend: 'set the variable and import again, or write the value to Vault by hand',
  },
  'import-export-shape': {
    happened: 'the file was not exported by Airflow',
    mend: 'give a file that `airflow connections export` or `airflow variables export` has written',
  },
  'import-export-unclear': {
    happened: 'Plenum cannot tell whether the file has connections or variables',
    mend: 'add `--what connections` or `--what variables`',
  },
  'import-export-null': {
    happened:
      'a variable is null in the export, because Airflow could not decrypt it or its text is `null`; it was not imported',
    mend: 'look at the variable in Airflow, and write it to Vault by hand',
  },
  'import-settings-shape': {
    happened: 'the Astro CLI could not read `airflow_settings.yaml` or an entry in it; Plenum read the rest',
    mend: 'write it in the form that the hint shows',
  },
  'import-helm-shape': {
    happened: 'the Helm chart could not use a part of these values; Plenum read the rest',
    mend: 'write it in the form that the hint shows',
  },
  'import-helm-template': {
    happened: 'a value contains a Helm template, which Plenum does not execute',
    mend: 'import the output of `helm template`, or store the value with `plenum add`',
  },
  'import-helm-reference': {
    happened: 'the value is in a Kubernetes secret or config map, not in this file',
    mend: 'pipe `kubectl get secret NAME -o yaml` into `plenum import helm FILE -`',
  },
  'import-helm-base64': {
    happened: 'a value below `data` is not base64, or its bytes are not text',
    mend: 'encode the value as base64, or write it below `stringData`',
  },
  'import-helm-unused-key': {
    happened:
      "no container in the input gets a Secret's key, and its name is not that of an environment variable; it was not imported",
    mend: 'give the values or the workloads too, so that Plenum sees the variable that it fills',
  },
  'import-helm-replaced': {
    happened: 'a later values file replaces or removes a value of an earlier one, which Plenum therefore did not read',
    mend: 'remove the value from the earlier file; if you still need it, repeat it in the later one',
  },
  'import-helm-differs': {
    happened: 'the chart values have different values for the same name in several places',
    mend: 'if you need both, rename one of them',
  },
}
