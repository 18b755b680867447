/** What `plenum up` did, as plain data: the detached process sends it to the one that waits for it. */
import { EXTERNAL_HINT } from '../../hub/index.ts'
import { type Drift, type Plan, returnsHint, returnsText } from '../plan/index.ts'
import type { VerifyReport } from '../verify/index.ts'
import type { ApplyResult } from '../apply/result.ts'
import type { IssuedCredentials } from '../credentials/credentials.ts'

export interface UpReport {
  readonly hub: string
  readonly environment: string
  readonly vault: {
    readonly kind: 'embedded' | 'remote'
    readonly address: string
    /** The address for containers. Undefined if the server does not listen for them. */
    readonly containers?: string | undefined
    /** The folder with the embedded store, as messages show it. */
    readonly data: string | undefined
  }
  readonly apply: ApplyResult
  /** What was not touched because it drifted, is blocked or is missing, and what a person can do about it. */
  readonly leftAlone: readonly LeftAlone[]
  readonly credentials: IssuedCredentials
  readonly verify: VerifyReport
  readonly airflow: {
    /** The file with Airflow's settings, as messages show it. */
    readonly file: string
    /** `AIRFLOW__SECRETS__BACKEND=…`; no secret. */
    readonly lines: readonly string[]
    /** A conn_id that Airflow can read, for people to try. */
    readonly example: string | undefined
    /** With `airflow_credentials_dir`: the parent of the roles' folders on this machine, and on Airflow's. */
    readonly copy?: { readonly from: string; readonly to: string } | undefined
  }
  /** Where teams have roles of their own: the file with the settings of each role that Airflow reads with. */
  readonly teams?:
    | {
        readonly state: 'moving' | 'apart'
        readonly settings: readonly { readonly role: string; readonly file: string }[]
      }
    | undefined
}

export interface LeftAlone {
  /** `connection:project_trading_ibkr` */
  readonly address: string
  readonly text: string
  readonly hint: string | undefined
}

export function isAllWell({ apply, leftAlone, verify }: UpReport): boolean {
  return apply.notDone.length === 0 && apply.left === 0 && leftAlone.length === 0 && verify.ok
}

/** What a plan found, but applying it does not change. `driftHint` says how to overwrite what drifted. */
export function leftAloneOf(
  { drifted, blocked, missing, restoreHints }: Plan,
  { driftHint = DRIFT_HINT, missingHint = EXTERNAL_HINT }: Partial<Record<'driftHint' | 'missingHint', string>> = {},
): LeftAlone[] {
  return [
    ...blocked.map(({ address, text, hint }) => ({ address, text, hint })),
    ...drifted.map(({ address, reason, version, path, returns = [] }) => {
      if (reason === 'goes-back') return { address, text: returnsText(returns), hint: returnsHint(returns) }
      const text = `${path === undefined ? '' : `${path}: `}${DRIFT_LABELS[reason]}${version === 0 ? '' : ` (version ${version})`}`
      return { address, text, hint: driftHint }
    }),
    ...missing.map((address) => ({
      address,
      text: 'is declared external and not in Vault',
      hint: restoreHints?.[address] ?? missingHint,
    })),
  ]
}

const DRIFT_HINT = '`plenum plan` shows what differs, `plenum apply --overwrite` writes it again'

const DRIFT_LABELS: Readonly<Record<Exclude<Drift['reason'], 'goes-back'>, string>> = {
  changed: 'changed in Vault since Plenum wrote it',
  foreign: 'was in Vault before Plenum and differs',
  'other-hub': 'was made by Plenum for another hub',
}
