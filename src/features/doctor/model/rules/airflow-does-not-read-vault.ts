/** A hub is of no use until Airflow has a secrets backend. */
import { BACKEND, SERVICE_TITLES } from '../../../../airflow/index.ts'
import { configHint, soleService } from '../managed.ts'
import { isSample } from '../places.ts'
import type { Rule } from '../rule.ts'

const ACCEPT =
  'To accept this, begin plenum.yaml with `# plenum: ignore airflow-does-not-read-vault -- started with plenum run`'

export const airflowDoesNotReadVault: Rule = {
  code: 'airflow-does-not-read-vault',
  level: 'warning',
  *check(facts) {
    const { hubFile, readsVault, services, images, hasAirflowImage, managed } = facts
    if (hubFile === undefined || readsVault) return
    const service = soleService(facts)
    if (service !== undefined) {
      if (!managed.settings.some(({ text }) => text.includes(BACKEND)))
        yield {
          at: { file: hubFile, line: 1, column: 1 },
          level: 'note',
          text: `Airflow reads Vault only if the settings were loaded into ${SERVICE_TITLES[service]}, which Plenum cannot see`,
          hint: `${configHint(service)}. Once they are loaded, begin plenum.yaml with \`# plenum: ignore airflow-does-not-read-vault -- set in the service\``,
        }
      return
    }
    // An Airflow that no file here starts may get the setting from a shell, or from another repository.
    const isStartedHere =
      services.some(({ isAirflow, at }) => isAirflow && !isSample(at)) ||
      images.some(({ text, at }) => text.includes('astro') && !isSample(at))
    yield {
      at: { file: hubFile, line: 1, column: 1 },
      level: isStartedHere ? undefined : 'note',
      text: isStartedHere
        ? 'Airflow does not read Vault yet: no file sets its secrets backend'
        : 'Airflow reads Vault only if `plenum run` starts it, or its secrets backend is set outside this folder',
      hint: hasAirflowImage ? undefined : `start it with \`plenum run -- airflow standalone\`. ${ACCEPT}`,
    }
  },
}
