/**
 * Formats the plan as a JSON document, for `plan --json` and `apply --json`.
 *
 * ```json
 * {
 *   "formatVersion": 1,
 *   "empty": false,
 *   "summary": { "create": 1, "update": 1, "mark": 0, "delete": 1, "unchanged": 24, "drifted": 1, "blocked": 0,
 *                "missing": 0, "unmanaged": 0 },
 *   "changes": [{ "action": "update", "kind": "connection", "id": "x", "address": "connection:x", "version": 3,
 *                 "fields": [{ "field": "password", "change": "changed" }] }],
 *   "drifted": [{ "kind": "variable", "id": "y", "address": "variable:y", "reason": "changed", "version": 5,
 *                 "changedAt": "2026-01-31T12:00:00.000Z", "fields": [...] }],
 *   "blocked": [{ "kind": "mount", "id": "secret", "address": "mount:secret", "text": "...",
 *                 "message": "...", "hint": "..." }],
 *   "missing": ["connection:z"], "unmanaged": ["variable:w"],
 *   "shadowing": [{ "address": "variable:y", "variable": "AIRFLOW_VAR_Y", "where": ".env" }],
 *   "hidden": ["auth:approle", "folder:projects"]
 * }
 * ```
 *
 * `version` is the newest version in Vault, or 0 if there is none or the resource is unversioned. `changes` are in plan
 * order. Fields may be added, but existing fields keep their meaning as long as `formatVersion` is 1. The document
 * contains no values and no fingerprints.
 *
 * Optional fields:
 * - `place` (`ChangePlace`) on a change, and `path` on a drifted copy, in a rename or if teams have their own folders
 * - `origins` (`Origin`) on a change
 * - `returns` (`Return`) on drift or on a change that overwrites it; always present if the reason is `goes-back`
 * - `recovers` on a change: the fields that get their last value back instead of a new one
 * - `message` and `hint` on drift whose reason is `removal`
 * - `envVars`, the names whose line in Vault's lists is `added`, `changed` or `removed`
 * - `hosts`, the joined hosts whose files change, each with the `roles` that it gains
 * - `leftOut`, the projects that were skipped because of a broken reference
 */
import type { Json } from '../../base/sensitive/index.ts'
import { idOf } from './address.ts'
import { isEmptyPlan } from './make.ts'
import type { Change, FieldChange, Plan } from './plan.ts'
import { summaryOf } from './summary.ts'

export function planDocument(plan: Plan): Readonly<Record<string, Json>> {
  return {
    formatVersion: plan.formatVersion,
    empty: isEmptyPlan(plan),
    summary: summaryOf(plan),
    changes: plan.changes.map((change) => ({
      action: change.action,
      ...thing(change),
      version: change.cas,
      fields: fieldList(change.fields),
      ...(change.place === undefined ? {} : { place: change.place }),
      ...(change.origins === undefined ? {} : { origins: change.origins }),
      ...(change.recovery === undefined ? {} : { recovers: change.recovery.fields }),
      ...(change.returns === undefined ? {} : { returns: change.returns }),
    })),
    drifted: plan.drifted.map((drift) => ({
      ...thing(drift),
      ...(drift.path === undefined ? {} : { path: drift.path }),
      reason: drift.reason,
      ...(drift.held === undefined ? {} : { message: drift.held.text, hint: drift.held.hint }),
      version: drift.version,
      changedAt: drift.changedAt === 0 ? null : new Date(drift.changedAt).toISOString(),
      fields: fieldList(drift.fields),
      ...(drift.returns === undefined ? {} : { returns: drift.returns }),
    })),
    blocked: plan.blocked.map((blocked) => ({
      ...thing(blocked),
      message: blocked.text,
      hint: blocked.hint,
    })),
    missing: [...plan.missing],
    unmanaged: [...plan.unmanaged],
    shadowing: plan.shadowing.map(({ address, variable, where }) => ({ address, variable, where })),
    hidden: [...plan.hidden],
    ...(plan.envVars && { envVars: plan.envVars.map(({ name, change }) => ({ name, change })) }),
    ...(plan.hosts && { hosts: plan.hosts.map(({ host, roles }) => ({ host, roles: [...roles] })) }),
    ...(plan.leftOut === undefined ? {} : { leftOut: [...plan.leftOut] }),
  }
}

function thing({ kind, address }: Pick<Change, 'kind' | 'address'>): Record<string, string> {
  return { kind, id: idOf(address), address }
}

function fieldList(fields: readonly FieldChange[]): Json {
  return fields.map(({ field, change }) => ({ field, change }))
}
