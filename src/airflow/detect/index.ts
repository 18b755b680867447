/**
 * Guesses from a name and its value whether the value is a secret or configuration, and gives the reason. `plenum
 * import` uses the guess for general sources such as `.env` files. `hub/` uses it to detect plaintext secrets in
 * plenum.yaml. The caller decides what to do about a secret. Pure.
 *
 * To check whether Airflow itself masks a name, use `isSensitiveName` in `src/airflow` instead.
 */
export { type Classification, classifyName, findSecrets, type FoundSecret } from './classify.ts'
export { jsonOf } from './json.ts'
export { isSecretName, nameMeaning } from './names.ts'
export { argoPlaceholder, findStandIn, type StandIn, template, variableReference } from './secret-references.ts'
export { findPlaceholders, isPlaceholder } from './placeholders.ts'
export { hasUuidInUrl, isSecretHost } from './hosts.ts'
export { isPlainValue } from './plain.ts'
export { isKeyAsLogin } from './logins.ts'
