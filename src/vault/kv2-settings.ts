/** The three per-secret settings of KV v2, and their conversion to and from Vault's API format. */
import type { Json } from '../base/sensitive/index.ts'

export interface SecretSettings {
  readonly maxVersions?: number
  readonly casRequired?: boolean
  /** A duration such as `720h0m0s`. */
  readonly deleteVersionAfter?: string
}

/** The settings under their Vault API names. */
export type WireSettings = {
  readonly max_versions?: number | undefined
  readonly cas_required?: boolean | undefined
  readonly delete_version_after?: string | undefined
}

/** Converts settings from Vault's API format, omitting any that have their default value. */
export function decodeSettings(wire: WireSettings): SecretSettings {
  const { max_versions: maxVersions = 0, cas_required, delete_version_after: deleteVersionAfter = '0s' } = wire
  return {
    ...(maxVersions === 0 ? {} : { maxVersions }),
    ...(cas_required === true ? { casRequired: true } : {}),
    ...(deleteVersionAfter === '0s' ? {} : { deleteVersionAfter }),
  }
}

export function settingsBody({ maxVersions, casRequired, deleteVersionAfter }: SecretSettings): Json {
  return {
    ...(maxVersions === undefined ? {} : { max_versions: maxVersions }),
    ...(casRequired === undefined ? {} : { cas_required: casRequired }),
    ...(deleteVersionAfter === undefined ? {} : { delete_version_after: deleteVersionAfter }),
  }
}
