/**
 * Warns about Airflow 3.0.0 to 3.0.4, which do not mask values from a secrets backend in task logs
 * (https://github.com/apache/airflow/issues/54540). A version without a patch number means the newest patch.
 */
export function maskingWarning(version: string): { readonly message: string; readonly hint: string } | undefined {
  if (!/^3\.0\.[0-4](?!\d)/.test(version)) return undefined
  return {
    message: `Airflow ${version} does not mask secrets from Vault in task logs`,
    hint: 'upgrade to Airflow 3.0.6 or later, and rotate any secret that a task has logged',
  }
}
