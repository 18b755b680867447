/**
 * All rules, in the order in which their findings should be fixed. Problems that stop Airflow from working come first.
 */
import type { Facts } from '../facts.ts'
import { withManagedAdvice } from '../managed.ts'
import { type DoctorFinding, findingOf, type Rule } from '../rule.ts'
import { DAG_RULES } from './dag-rules.ts'
import { airflowDoesNotReadVault } from './airflow-does-not-read-vault.ts'
import { backendClassNotLoadable } from './backend-class-not-loadable.ts'
import { backendSettingWithoutEffect } from './backend-setting-without-effect.ts'
import { connectionDefinedTwice } from './connection-defined-twice.ts'
import { connectionPasswordInRepository } from './connection-password-in-repository.ts'
import { containerHasDockerSocket } from './container-has-docker-socket.ts'
import { containerHasPrivileges } from './container-has-privileges.ts'
import { containerImageWithoutVersion } from './container-image-without-version.ts'
import { containerMountsCredentials } from './container-mounts-credentials.ts'
import { containerRunsAsRoot } from './container-runs-as-root.ts'
import { containerSecretInBuildArgument } from './container-secret-in-build-argument.ts'
import { cryptographyTooNewForAirflow2 } from './cryptography-too-new-for-airflow-2.ts'
import { databaseOpenWithDefaultPassword } from './database-open-with-default-password.ts'
import { emptyEntryHidesVariable } from './empty-entry-hides-variable.ts'
import { encryptionKeyInRepository } from './encryption-key-in-repository.ts'
import { fernetKeyEmpty } from './fernet-key-empty.ts'
import { settingsIgnoredByService } from './settings-ignored-by-service.ts'
import { optionHiddenByChart } from './option-hidden-by-chart.ts'
import { passwordChangedByDollar } from './password-changed-by-dollar.ts'
import { serviceCannotStart } from './service-cannot-start.ts'
import { serviceLosesCommonEnvironment } from './service-loses-common-environment.ts'
import { settingsLostToQuoting } from './settings-lost-to-quoting.ts'
import { settingsPageShowsSecrets } from './settings-page-shows-secrets.ts'
import { snowflakePasswordLogin } from './snowflake-password-login.ts'
import { vaultCredentialInSettings } from './vault-credential-in-settings.ts'
import { vaultDevServer } from './vault-dev-server.ts'
import { vaultHealthCheckCannotPass } from './vault-health-check-cannot-pass.ts'
import { vaultLoginSettingsRefused } from './vault-login-settings-refused.ts'
import { vaultOpenWithoutTls } from './vault-open-without-tls.ts'
import { vaultSecretNotWhereAirflowReads } from './vault-secret-not-where-airflow-reads.ts'

export const RULES: readonly Rule[] = [
  serviceCannotStart,
  airflowDoesNotReadVault,
  settingsLostToQuoting,
  backendClassNotLoadable,
  vaultLoginSettingsRefused,
  backendSettingWithoutEffect,
  settingsIgnoredByService,
  optionHiddenByChart,
  serviceLosesCommonEnvironment,
  vaultSecretNotWhereAirflowReads,
  vaultHealthCheckCannotPass,
  cryptographyTooNewForAirflow2,
  fernetKeyEmpty,
  encryptionKeyInRepository,
  vaultCredentialInSettings,
  connectionPasswordInRepository,
  vaultDevServer,
  databaseOpenWithDefaultPassword,
  settingsPageShowsSecrets,
  ...DAG_RULES,
  vaultOpenWithoutTls,
  snowflakePasswordLogin,
  connectionDefinedTwice,
  emptyEntryHidesVariable,
  passwordChangedByDollar,
  containerHasDockerSocket,
  containerHasPrivileges,
  containerMountsCredentials,
  containerSecretInBuildArgument,
  containerRunsAsRoot,
  containerImageWithoutVersion,
]

/** Runs all rules. A finding that several services share through a YAML anchor is returned only once. */
export function checkRules(facts: Facts): DoctorFinding[] {
  const all = RULES.flatMap((rule) =>
    Array.from(rule.check(facts), (hit) => withManagedAdvice(findingOf(rule, hit), facts)),
  )
  return [...new Map(all.map((found) => [`${found.code} ${found.where} ${found.message}`, found])).values()]
}
