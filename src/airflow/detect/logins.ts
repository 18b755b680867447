/** Recognises an API key in a connection's `login`. Pure. */
import { formOf } from '../connection-types.ts'
import { isUuid, looksRandom } from './randomness.ts'

/** Many DAGs keep an API key in `login` and its signing secret in `password`, where no name shows what they are. */
export function isKeyAsLogin(connType: string, login: string): boolean {
  return formOf(connType).isApi && (looksRandom(login) || isUuid(login) || /^(?=.*\d)[a-z\d]{18,}$/i.test(login))
}
