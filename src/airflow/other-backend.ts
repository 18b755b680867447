/** Finds the secrets backends that Plenum's settings would replace. Pure. */
import { isVaultBackend } from './settings.ts'
import { commandLine } from '../base/findings/command-line.ts'

export const importBackend = (): string => commandLine('import backend')

/** The settings that name a backend's class. Airflow 3 tasks prefer the second. */
export const BACKEND_CLASS_VARIABLES: readonly string[] = [
  'AIRFLOW__SECRETS__BACKEND',
  'AIRFLOW__WORKERS__SECRETS_BACKEND',
]

export interface OtherBackend {
  readonly variable: string
  /** The name of the class. Kwargs may contain credentials, so nothing else of the settings is shown. */
  readonly name: string
  readonly isVault: boolean
}

/** `isHubs` gets the kwargs of a VaultBackend, or the command that prints them. */
export function otherBackends(
  setting: (variable: string) => string | undefined,
  isHubs: (kwargs: string) => boolean,
): OtherBackend[] {
  return BACKEND_CLASS_VARIABLES.flatMap((variable) => {
    const backend = setting(variable)?.trim()
    const isVault = isVaultBackend(backend)
    const kwargs = setting(`${variable}_KWARGS`) || setting(`${variable}_KWARGS_CMD`) || ''
    if (!backend || (isVault && isHubs(kwargs))) return []
    return { variable, name: /^[\w.]+\.(\w+)$/.exec(backend)?.[1] ?? 'a secrets backend', isVault }
  })
}
