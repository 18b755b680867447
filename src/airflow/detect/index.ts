/**
 * Guesses from a name and its value whether they are a secret or configuration, and says why. Imports need it for
 * sources that know nothing of Airflow, and `hub/` for secrets that people write into plenum.yaml in clear. Pure. The
 * caller decides what to do about a secret.
 *
 * What Airflow itself masks is another question: `isSensitiveName` in `src/airflow`.
 */
export { type Classification, classifyName, findSecrets, type FoundSecret } from './classify.ts'
export { jsonOf } from './json.ts'
export { isSecretName } from './names.ts'
export { ARGO_PLACEHOLDER, findStandIn, type StandIn, TEMPLATE, VARIABLE_REFERENCE } from './secret-references.ts'
export { isSecretHost } from './hosts.ts'
