/** The result of `plenum up` as plain data, which the detached process sends to the waiting parent process. */
import { defaultExternalHint } from '../../hub/index.ts'
import { type Drift, type Plan, revertsHint, revertsText } from '../plan/index.ts'
import type { VerifyReport } from '../verify/index.ts'
import type { ApplyResult } from '../apply/result.ts'
import type { IssuedCredentials } from '../credentials/credentials.ts'
import { plenum } from '../../base/findings/command-line.ts'

export interface UpReport {
  /** The IDs and names whose values the user entered at a prompt. */
  readonly entered?: readonly string[]
  readonly hub: string
  readonly environment: string
  readonly vault: {
    readonly kind: 'embedded' | 'service' | 'remote'
    readonly address: string
    /** The address of the Vault service in the project's network. */
    readonly containers?: string | undefined
    /** The folder of a store on this machine, formatted for display. */
    readonly data: string | undefined
  }
  /** Set by `plenum up` for the OpenBao service. */
  readonly service?:
    | {
        /** False if Plenum cannot start the service through a compose file, as in an Astro project. */
        readonly running: boolean
        /** The compose services that were restarted because their credential folder had been deleted. */
        readonly restarted: readonly string[]
      }
    | undefined
  /** Set if the folder's containers have an environment. It may be another one than this report's. */
  readonly compose?:
    | {
        readonly environment: string
        readonly restarted?: readonly string[]
        /** Why running containers could not be found. */
        readonly unchecked?: string
      }
    | undefined
  readonly apply: ApplyResult
  /** The entries that were not changed because they are drifted, blocked or missing, each with a hint. */
  readonly leftAlone: readonly LeftAlone[]
  /** The addresses of the `external` entries that have no value, and no deleted version to restore. */
  readonly missing: readonly string[]
  readonly credentials: IssuedCredentials
  readonly verify: VerifyReport
  readonly airflow: {
    /** The path of the Airflow settings file, formatted for display. */
    readonly file: string
    /** The settings, such as `AIRFLOW__SECRETS__BACKEND=…`. They contain no secrets. */
    readonly lines: readonly string[]
    /** A conn_id that Airflow can read, shown as an example to try. */
    readonly example: string | undefined
    /**
     * Where to copy the roles' credential folders: `from` is their parent folder on this machine, and `to` is their
     * parent folder on the Airflow machine. Set only if `airflow_credentials_dir` is configured.
     */
    readonly copy?: { readonly from: string; readonly to: string } | undefined
    /** With `airflow_auth: external`: the policy that Airflow's login needs. `file` is then not written. */
    readonly policy?: string | undefined
    /** Airflow's roles whose login and settings file are not on this machine. */
    readonly elsewhere?: readonly string[]
  }
  /** Set if teams have their own roles: the settings file for each role that Airflow logs in with. */
  readonly teams?:
    | {
        readonly state: 'moving' | 'apart'
        readonly settings: readonly { readonly role: string; readonly file: string }[]
      }
    | undefined
}

export interface LeftAlone {
  /** For example `connection:project_trading_ibkr`. */
  readonly address: string
  readonly message: string
  readonly hint: string | undefined
}

export function isAllWell({ apply, leftAlone, verify }: UpReport): boolean {
  return apply.notDone.length === 0 && apply.left === 0 && leftAlone.length === 0 && verify.ok
}

/** Returns the plan's findings that an apply does not fix. `driftHint` explains how to overwrite drifted entries. */
export function leftAloneOf(
  { drifted, blocked, missing, restoreHints, addHints }: Plan,
  {
    driftHint = planOrOverwrite(),
    missingHint = defaultExternalHint(),
  }: Partial<Record<'driftHint' | 'missingHint', string>> = {},
): LeftAlone[] {
  return [
    ...blocked.map(({ address, text, hint }) => ({ address, message: text, hint })),
    ...drifted.map(({ address, reason, version, path, returns = [], held }) => {
      if (reason === 'removal') return { address, message: held?.text ?? '', hint: held?.hint }
      if (reason === 'goes-back') return { address, message: revertsText(returns), hint: revertsHint(returns) }
      const message = `${path === undefined ? '' : `${path}: `}${DRIFT_LABELS[reason]}${version === 0 ? '' : ` (version ${version})`}`
      return { address, message, hint: driftHint }
    }),
    ...missing.map((address) => ({
      address,
      message: 'is declared as external but does not exist in Vault',
      hint: restoreHints?.[address] ?? addHints?.[address] ?? missingHint,
    })),
  ]
}

const planOrOverwrite = (): string =>
  `run ${plenum('plan')} to see the differences, or ${plenum('apply --overwrite')} to overwrite the value in Vault`

const DRIFT_LABELS: Readonly<Record<Exclude<Drift['reason'], 'goes-back' | 'removal'>, string>> = {
  changed: 'changed in Vault since Plenum wrote it',
  foreign: 'already existed in Vault with a different value',
  'other-hub': 'was created by Plenum for another hub',
}
