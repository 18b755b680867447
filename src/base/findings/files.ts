/**
 * Error codes for importing deployment files: compose files, Dockerfiles, Helm values, Airflow exports and Astro CLI
 * settings.
 */
export const FILES = {
  'import-bad-line': {
    happened:
      'a line is not in the form `KEY=value`, or is inside a quote that an earlier line opened. All other lines were read',
    fix: 'fix the line shown in the message',
  },
  'import-compose-variable': {
    happened:
      'Plenum cannot expand a `${…}` expression in a compose or env file. Either the environment variable is unset or empty, or Compose does not support the syntax',
    fix: 'set the variable in the environment or in `.env`. For a literal dollar sign, write `$$`, or use single quotes in an env file',
  },
  'import-compose-shape': {
    happened: 'part of the compose file is invalid. Plenum read the rest of the file',
    fix: 'fix the part shown in the message. `docker compose config` reports the same error',
  },
  'import-compose-file': {
    happened:
      'the compose file refers to a file that cannot be read. If that file is listed under `configs`, this is only a warning, because Plenum does not import Compose configs',
    fix: 'make the file available and import again. If a `config` contains a secret, write the secret to Vault manually',
  },
  'import-compose-external': {
    happened: 'a Compose secret or config is stored outside the compose file, where Plenum cannot read it',
    fix: 'write the value to Vault manually',
  },
  'import-compose-extends': {
    happened:
      "a service's `extends` refers to a service that does not exist, or is circular. Plenum read the service without the inherited settings",
    fix: "fix the service's `extends` setting",
  },
  'import-compose-include': {
    happened: "a compose file's `include` refers to a file that does not exist, or is circular",
    fix: 'fix the path, or list the files on the command line',
  },
  'import-compose-documents': {
    happened: 'a compose file contains several YAML documents, and older versions of Compose read only the first',
    fix: 'merge the YAML documents into one',
  },
  'import-compose-differs': {
    happened: 'several services set the same variable to different values',
    fix: 'if the environment variable defines an Airflow connection or variable, use the same value in every service, or give each value its own id. Otherwise, no action is needed: each service keeps its own value',
  },
  'import-compose-command': {
    happened: 'a service runs a command that adds connections or variables to Airflow',
    fix: "import Airflow's database after the command has run, then remove the command",
  },
  'import-dockerfile-value': {
    happened:
      'an `ENV` or `ARG` value was not imported, because it is known only at build time or Plenum cannot parse it',
    fix: 'if the value contains a dollar sign, wrap it in single quotes. If it is a secret, write it to Vault manually',
  },
  'import-devcontainer-variable': {
    happened:
      'a value in devcontainer.json was not imported. It refers either to an unset environment variable, or to a variable that only the IDE can resolve',
    fix: 'set the environment variable and import again, or write the value to Vault manually',
  },
  'import-export-shape': {
    happened: 'the file is not an Airflow export',
    fix: 'pass a file written by `airflow connections export` or `airflow variables export`',
  },
  'import-export-unclear': {
    happened: 'Plenum cannot tell whether the file contains connections or variables',
    fix: 'pass `--what connections` or `--what variables`',
  },
  'import-export-null': {
    happened:
      'a variable was not imported, because it is null in the export. Either Airflow could not decrypt it, or its value is the string `null`',
    fix: 'check the variable in Airflow, and write it to Vault manually',
  },
  'import-settings-shape': {
    happened:
      '`airflow_settings.yaml` or one of its entries is not in the format that the Astro CLI expects. Plenum read any valid entries',
    fix: 'use the format shown in the hint',
  },
  'import-helm-shape': {
    happened: 'some of the Helm values are not in the format that the chart expects. Plenum read the other values',
    fix: 'use the format shown in the hint',
  },
  'import-helm-template': {
    happened: 'a value contains a Helm template, and Plenum does not render templates',
    fix: 'import the output of `helm template`, or store the value with `plenum add`',
  },
  'import-helm-reference': {
    happened: 'the value is stored in a Kubernetes Secret or ConfigMap, not in the imported file',
    fix: 'pipe `kubectl get secret NAME -o yaml` into `plenum import helm FILE -`',
  },
  'import-helm-base64': {
    happened: 'a value under `data` is not valid base64, or decodes to binary data',
    fix: 'encode the value as base64, or move it to `stringData`',
  },
  'import-helm-unused-key': {
    happened:
      "a key of a Kubernetes Secret was not imported, because Plenum cannot tell what it is for. No container in the imported files uses the key, and the key's name does not look like an environment variable",
    fix: 'also pass the Helm values or workload manifests, so that Plenum can see which environment variable the key is used for',
  },
  'import-helm-replaced': {
    happened: 'a setting in a Helm values file was skipped, because a later file overrides or removes it',
    fix: 'remove the overridden setting. If you still need it, move it to the values file that takes precedence',
  },
  'import-helm-differs': {
    happened: 'the same name is defined more than once in the Helm configuration, with different values',
    fix: 'if you need both definitions, give them different names',
  },
}
