/**
 * Finds Airflow 2 installations that may get version 51 of the `cryptography` package. That version breaks Fernet
 * encryption in Airflow 2, but Airflow's requirements still allow it.
 */
import { imageVersion } from '../../../../sources/read/detected-version.ts'
import { noteInSample } from '../places.ts'
import { soleService } from '../managed.ts'
import type { Rule } from '../rule.ts'

export const cryptographyTooNewForAirflow2: Rule = {
  code: 'cryptography-too-new-for-airflow-2',
  level: 'error',
  *check(facts) {
    // Skip projects on a managed service, because the service controls how Airflow is installed.
    if (soleService(facts) !== undefined) return
    const { packages, images } = facts
    if (packages.some(({ text }) => /--constraint|-c +\S*constraint/i.test(text) || capsCryptography(text))) return
    const hasImage = images.some(({ text }) => imageVersion(text)?.startsWith('2.') === true)
    for (const { text, at } of packages) {
      const hit = { at, id: 'cryptography', level: noteInSample(at) }
      if (hasImage && /\bcryptography\b/i.test(text)) {
        const isRaised =
          / (?:-U|--upgrade) /.test(text) || Number(/cryptography *[>=~]=? *(\d+)/i.exec(text)?.[1]) >= 51
        yield isRaised
          ? { ...hit, text: 'this line upgrades the cryptography package included in the Airflow image' }
          : {
              ...hit,
              level: 'note',
              text: 'installing with --upgrade would replace the cryptography package included in the Airflow image',
            }
      } else if (
        !hasImage &&
        /apache[-_]airflow(?:\[[^\]]*\])? *(?:[=~]= *2\b|[>=\d., ]*< *(?:3(?!\.[1-9])|2))/i.test(text)
      ) {
        yield { ...hit, text: 'Airflow 2 is installed without an upper version limit for the cryptography package' }
      }
    }
  },
}

function capsCryptography(requirement: string): boolean {
  const [, sign, major] = /cryptography *(?:>=?[\d. ]+, *)?(<=?|[=~]=) *(\d+)/i.exec(requirement) ?? []
  return Number(major) <= (sign === '<' ? 51 : 50)
}
