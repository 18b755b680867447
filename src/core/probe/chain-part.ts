/** The part of the probe that walks a list of secrets backends as Airflow does. It depends on no other part. */
export const CHAIN_PART: string = `
SOURCES = {"VaultBackend": "vault", "EnvironmentVariablesBackend": "environment", "MetastoreBackend": "database"}

def source_of(backend):
    return next((SOURCES[one.__name__] for one in type(backend).__mro__ if one.__name__ in SOURCES), "other")

def look_up(backends, kind, name):
    """Returns the source that answered, the value, and the first error that Airflow would have ignored."""
    ignored = None
    for backend in backends:
        try:
            found = backend.get_connection(conn_id=name) if kind == "connection" else backend.get_variable(key=name)
            if kind == "connection" and found is not None:
                found.get_uri()  # Airflow caches the URI, and tries the next backend if it cannot be built.
        except Exception as error:
            ignored = ignored or error
            continue
        if found is not None:
            return source_of(backend), found, ignored
    return "none", None, ignored
`
