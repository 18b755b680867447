/**
 * Reports a project that has a plenum.yaml but configures no secrets backend. Without a backend, Airflow cannot read
 * from Vault.
 */
import { SERVICE_TITLES } from '../../../../airflow/index.ts'
import { BACKEND, PLENUM_BACKEND } from '../../../../airflow/settings.ts'
import { configHint, soleService } from '../managed.ts'
import { isSample } from '../places.ts'
import type { Rule } from '../rule.ts'
import { commandLine, plenum } from '../../../../base/findings/command-line.ts'

const SUPPRESS_HINT =
  'To suppress this finding, add `# plenum: ignore airflow-does-not-read-vault -- started with plenum run` as the first line of plenum.yaml'

export const airflowDoesNotReadVault: Rule = {
  code: 'airflow-does-not-read-vault',
  level: 'warning',
  *check(facts) {
    const { hubFile, readsVault, services, images, hasAirflowImage, managed } = facts
    if (hubFile === undefined || readsVault) return
    const service = soleService(facts)
    if (service !== undefined) {
      if (!managed.settings.some(({ text }) => text.includes(BACKEND) || text.includes(PLENUM_BACKEND)))
        yield {
          at: { file: hubFile, line: 1, column: 1 },
          level: 'note',
          text: `check that the secrets backend is configured in ${SERVICE_TITLES[service]}: Airflow needs it to read Vault, and Plenum cannot see the service's settings`,
          hint: `${configHint(service)}. After you load the settings into the service, suppress this finding: add \`# plenum: ignore airflow-does-not-read-vault -- set in the service\` as the first line of plenum.yaml`,
        }
      return
    }
    // If no file in this project starts Airflow, the backend may be configured in a shell or in another repository.
    const isStartedHere =
      services.some(({ isAirflow, at }) => isAirflow && !isSample(at)) ||
      images.some(({ text, at }) => text.includes('astro') && !isSample(at))
    yield {
      at: { file: hubFile, line: 1, column: 1 },
      level: isStartedHere ? undefined : 'note',
      text: isStartedHere
        ? 'Airflow does not read Vault yet: no file configures a secrets backend'
        : `Airflow reads Vault only if you start it with ${plenum('run')} or configure its secrets backend outside this folder`,
      hint: hasAirflowImage
        ? undefined
        : `start Airflow with \`${commandLine('run')} -- airflow standalone\`. ${SUPPRESS_HINT}`,
    }
  },
}
