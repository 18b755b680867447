/**
 * Environment variables that control which code a program loads or which servers it trusts. A secret must not set them,
 * or anyone who can edit the secret could take over the program. Pure.
 */

const RESERVED = [
  /^(?:LD|DYLD|GLIBC|GCONV|BASH|OPENSSL|XDG|NPM_CONFIG|CORECLR|DOTNET|LUA|PYTHON|PERL|VAULT|BAO|PLENUM)_/,
  /^NODE_(?:OPTIONS|PATH|EXTRA_CA_CERTS|TLS_\w+)$/,
  /^GIT_(?:SSH|EXEC_PATH|EXTERNAL_DIFF|DIR|TEMPLATE_DIR|EDITOR|PAGER|(?:CONFIG|SSL)\w*)$/,
  /^(?:PROMPT|GIT_SSH|GIT_PROXY)_COMMAND$|_ASKPASS$|_CA_BUNDLE$/,
  /^(?:JAVA_TOOL|JDK_JAVA|_JAVA)_OPTIONS$|^(?:JAVA|GEM)_(?:HOME|OPTS|PATH)$/,
  /^(?:HTTPS?|ALL|NO)_PROXY$|^SSL_CERT_(?:FILE|DIR)$/,
]

/** The last pattern has configuration files that can name a program to run. */
const RESERVED_IF_LISTED = [
  /^(?:PYTHON|PERL|RUBY|PYSPARK_|PIP_|UV_|SUDO_|LESS|ZDOTDIR)/,
  /^(?:PATH|HOME|SHELL|SHELLOPTS|BASHOPTS|ENV|IFS|CDPATH|PS\d|TMPDIR|EDITOR|VISUAL|PAGER|BROWSER|LOCPATH|NLSPATH)$/,
  /^AIRFLOW_(?!CONN_|VAR_)(?:_|HOME$|CONFIG$)|^_AIRFLOW|^CELERY_(?:CONFIG_MODULE|LOADER)$|^GUNICORN_/,
  /(?:CLASSPATH|_OPTS|_HOME|_SETTINGS_MODULE|_ALLOW_EXECUTABLES)$|^VIRTUAL_ENV$|^DBT_\w+_DIR$/,
  /^(?:KUBECONFIG|DOCKER_(?:CONFIG|HOST)|AWS_(?:CONFIG|SHARED_CREDENTIALS)_FILE|KRB5_CONFIG|ODBC(?:SYS|INST)?INI)$/,
]

/** Matches the upper-case form of a name. Airflow's module gets its source, so it must suit Python too. */
export const RESERVED_NAMES: RegExp = new RegExp(
  [...RESERVED, ...RESERVED_IF_LISTED].map(({ source }) => source).join('|'),
)

/** Checks a name of the form `SECRET_FIELD`. It has an underscore, so it can never be PATH, HOME or PYTHONPATH. */
export function isReservedDerivedName(name: string): boolean {
  return RESERVED.some((pattern) => pattern.test(name))
}

/** Checks a name that plenum.yaml lists under `env_vars`. Some programs also read the lower-case form. */
export function isReservedName(name: string): boolean {
  return RESERVED_NAMES.test(name.toUpperCase())
}

/** The C library and Python read these when a process starts, which is before Airflow gets its variables from Vault. */
export function isReadAtStart(name: string): boolean {
  return /^(?:TZ|TZDIR|LANG|LANGUAGE|LC_[A-Z]+|MALLOC_\w+)$/.test(name)
}
