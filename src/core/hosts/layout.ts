/** Where `plenum credentials join` puts things on Airflow's host. Pure. */
import { join } from 'node:path'
import { SERVED_FILE } from '../runtime/served.ts'
import { hostUnitName } from '../systemd/unit-name.ts'
import type { HostLogin } from './login-file.ts'

export interface HostLayout {
  /** The name of the timer and its service, without a suffix. */
  readonly unit: string
  /** Airflow's user can read this folder, but not write to it. */
  readonly airflowFolder: string
  /** Without Compose: the logins and settings of an API server that has its own user. */
  readonly serverFolder: string
  /** Only root can read this folder. */
  readonly stateFolder: string
  readonly loginFile: string
  /** With Compose: what Airflow's containers mount. They may run as any user, so only its parent keeps others out. */
  readonly mounted: string
  /** The same for the API server alone. */
  readonly writer: string
  readonly envFolder: string
  readonly servedFile: string
}

export function layoutOf({
  hub,
  environment,
  purpose = 'airflow',
}: Pick<HostLogin, 'hub' | 'environment'> & Partial<HostLogin>): HostLayout {
  const unit = hostUnitName(purpose, hub, environment)
  const stateFolder = `/var/lib/${unit}`
  const airflowFolder = `/etc/${unit}`
  return {
    unit,
    airflowFolder,
    serverFolder: join(airflowFolder, 'api-server'),
    stateFolder,
    loginFile: join(stateFolder, 'login.json'),
    mounted: join(stateFolder, 'container'),
    writer: join(stateFolder, 'api-server'),
    envFolder: join(airflowFolder, 'env'),
    servedFile: join(airflowFolder, SERVED_FILE),
  }
}
