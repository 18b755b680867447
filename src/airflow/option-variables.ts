/** The environment variables that set Airflow's options. Pure. */

/** Returns an option's environment variable, such as `AIRFLOW__CORE__FERNET_KEY` for `core.fernet_key`. */
export function variableOfOption(option: string): string {
  return `AIRFLOW__${option.replace('.', '__').toUpperCase()}`
}

/** Returns a container's variables that hide an option's `_SECRET` setting. An empty one does too. */
export function overridingVariables(options: Iterable<string>, variables: ReadonlyMap<string, unknown>): string[] {
  return [...options].map(variableOfOption).filter((name) => variables.has(name) && variables.has(`${name}_SECRET`))
}
