/** The program that Airflow's containers run as `backend_kwargs_cmd`. */
import { WAIT_FILE } from '../../airflow/settings.ts'
import { pythonSource } from '../../base/system/python-package.ts'
import { PROBE } from '../audit-log/record.ts'
import { MOUNTED } from '../runtime/credential-files.ts'

/** Takes the kwargs file as its argument. `-IS` keeps PYTHONPATH and the image's packages out, and starts faster. */
export const WAIT_COMMAND: readonly string[] = ['python3', '-IS', `${MOUNTED.target}/${WAIT_FILE}`]

/** Only for the Vault service does it log in. An external one would lock the role after a few rejections. */
export function waitProgram(environment: string, isLocal: boolean): string {
  const advice = `Run \`plenum up -e ${environment}\` in the project's folder`
  return `${pythonSource(`standalone/${WAIT_FILE}`)}\n\nmain(${JSON.stringify({ advice, ...(isLocal && { auditMark: PROBE }) })})\n`
}
