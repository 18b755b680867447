/** Text in one of Airflow's forms that cannot be read, and settings for Airflow that cannot be written. */
export const AIRFLOW = {
  'airflow-settings': {
    happened: 'Plenum cannot write the settings for Airflow, because one of the options for them is not valid',
    mend: 'correct the option that the message names: the address is a plain http or https URL, the path of a file is absolute, a path in Vault is names joined by `/` without `data/`, and `role_id` and `secret_id` are not empty',
  },
  'airflow-version-unreadable': {
    happened: 'Plenum cannot read a version of Airflow or of its provider',
    mend: 'write it as `3.3` or `3.3.2`',
  },
  'airflow-version-unsupported': {
    happened: 'this version of Airflow or of its provider is too old to read secrets from Vault as Plenum writes them',
    mend: 'use 2.0.0 or later, of Airflow and of the provider',
  },
  'airflow-uri': {
    happened: 'Airflow could not read this connection URI',
    mend: 'percent-encode its parts, or write the fields of the connection',
  },
  'airflow-json': {
    happened: 'Airflow could not read this connection in JSON',
    mend: 'write a JSON object with the fields of a connection: `conn_type`, `host`, `login`, `password`, `schema`, `port`, `extra`',
  },
  'airflow-extra': {
    happened: 'the `extra` of a connection is not a JSON object',
    mend: 'write it as an object: `{"key": "value"}`',
  },
  'airflow-uri-inexpressible': {
    happened: 'this connection cannot be written as a URI',
    mend: 'write it as JSON, or as fields',
  },
  'airflow-fernet-key': {
    happened: 'this is not a Fernet key',
    mend: 'give 32 bytes in base64url, as in `[core] fernet_key` of Airflow; separate several keys with commas',
  },
  'airflow-fernet-token': {
    happened: 'a value is not encrypted with Fernet, or was encrypted with another key',
    mend: 'give the Fernet key with which it was encrypted',
  },
}
