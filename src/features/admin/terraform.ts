/**
 * Renders the complete setup as a Terraform module for the hashicorp/vault provider. Pure.
 *
 * Invariants: text from plenum.yaml or Vault is escaped, so Terraform never evaluates it. `terraform fmt` leaves the
 * output unchanged.
 */
import type { Json } from '../../base/sensitive/index.ts'
import { heading, rolePath } from '../../core/admin/shell.ts'
import { AUTH_DESCRIPTION, maxLeaseTtlOf, MOUNT_DESCRIPTION } from '../../core/apply/index.ts'
import { backupRole } from '../../core/backups/policy.ts'
import { type DesiredSettings, idOf } from '../../core/plan/index.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import {
  accessOf,
  AUTH_MOUNT,
  REVOCATION_HEAD,
  parseRoleLocation,
  SETTING_NAMES,
  withoutDenials,
} from '../../hub/index.ts'
import { backupNotice } from './backup-notice.ts'
import { type AdminSetup, rulesOf } from './setup.ts'
import { folderGrant } from './shared-folders.ts'

export function terraformModule(open: OpenHub, { wanted }: AdminSetup): string {
  const { hub, target } = open
  const ofKind = (kind: DesiredSettings['kind']) => wanted.filter((one) => one.kind === kind)
  const policies = ofKind('policy')
  const notes = [
    heading(open),
    '# Use this file as a separate module, and replace the whole file when the hub changes.',
    `# Before the first apply, check that no other team has entries in these folders: ${quoted(folderGrant(hub))}.`,
    ...(target.kind === 'remote' && target.namespace !== undefined
      ? [`# Set the provider's namespace to ${quoted(target.namespace)}.`]
      : []),
    ...ofKind('auth').flatMap(({ isForeign, address }) =>
      isForeign ? `# Enable and configure the auth method ${quoted(idOf(address))} first.` : [],
    ),
  ]
  return [
    notes.join('\n'),
    ...(policies.some(({ address }) => idOf(address) === backupRole(hub)) ? [backupNotice(hub)] : []),
    mounts(hub.vault.mount, maxLeaseTtlOf(accessOf(hub, target))),
    `locals {\n  policies = {\n${policies.map(policyEntry).join('\n\n')}\n  }\n}`,
    POLICIES,
    ...ofKind('role').map(role),
  ].join('\n\n')
}

/**
 * Renders the mount resources. The `create_*` variables have no default, because only the administrator knows whether
 * the mounts exist.
 */
function mounts(mount: string, maxLeaseTtl: number): string {
  return `terraform {
  required_providers {
    vault = {
      source = "hashicorp/vault"
    }
  }
}

variable "create_kv_mount" {
  description = ${quoted(`Whether this module creates the KV mount ${mount}. Use false if Vault already has it.`)}
  type        = bool
}

variable "create_approle" {
  description = "Whether this module enables auth/${AUTH_MOUNT}. Use false if Vault already has it."
  type        = bool
}

resource "vault_mount" "kv" {
  count       = var.create_kv_mount ? 1 : 0
  path        = ${quoted(mount)}
  type        = "kv"
  options     = { version = "2" }
  description = ${quoted(MOUNT_DESCRIPTION)}

  lifecycle {
    prevent_destroy = true
  }
}

resource "vault_auth_backend" "approle" {
  count       = var.create_approle ? 1 : 0
  path        = "${AUTH_MOUNT}"
  type        = "approle"
  description = ${quoted(AUTH_DESCRIPTION)}

  lifecycle {
    prevent_destroy = true
  }
}

# With lockout on, five logins with a revoked secret ID lock the whole role.
resource "vault_generic_endpoint" "approle_tuning" {
  count          = var.create_approle ? 1 : 0
  path           = "sys/auth/\${vault_auth_backend.approle[0].path}/tune"
  disable_read   = true
  disable_delete = true

  data_json = jsonencode({
    max_lease_ttl       = "${maxLeaseTtl}s"
    user_lockout_config = { lockout_disable = true }
  })
}`
}

/**
 * The policy resources. `plenum revoke` edits a policy's text in Vault, and that edit is the only record of the
 * revocation. Every Terraform run reads the current policies first to avoid overwriting such an edit.
 */
const POLICIES = `data "vault_kv_secrets_list" "policies" {
  path = "sys/policies/acl"
}

data "vault_generic_secret" "policy" {
  for_each = setintersection(keys(local.policies), nonsensitive(data.vault_kv_secrets_list.policies.names))
  path     = "sys/policies/acl/\${each.key}"
}

locals {
  stored = { for name, found in data.vault_generic_secret.policy : name => nonsensitive(found.data["policy"]) }

  # A policy that \`plenum revoke\` has changed stays as it is until the revocation is lifted.
  revoked = { for name, text in local.stored : name => text if length(regexall("\\n${REVOCATION_HEAD}", text)) > 0 }
}

resource "vault_policy" "hub" {
  for_each = local.policies
  name     = each.key
  policy   = lookup(local.revoked, each.key, each.value)

  lifecycle {
    precondition {
      condition     = split("\\n", lookup(local.stored, each.key, each.value))[0] == split("\\n", each.value)[0]
      error_message = "Vault has a policy of this name that does not belong to this hub."
    }
  }
}`

function policyEntry(policy: DesiredSettings): string {
  const text = literal(withoutDenials(rulesOf(policy)).trimEnd())
  let end = 'EOT'
  while (text.includes(end)) end += '_'
  const lines = text.split('\n').map((line) => (line === '' ? '' : `      ${line}`))
  return [`    ${quoted(idOf(policy.address))} = <<-${end}`, ...lines, `    ${end}`].join('\n')
}

/**
 * Renders a role. Roles other than AppRoles use a generic resource, because `vault_jwt_auth_backend_role` splits claim
 * values at commas. A role bound to `a,b` would then accept both `a` and `b`.
 */
function role({ address, settings }: DesiredSettings): string {
  const place = parseRoleLocation(idOf(address))
  // Underscores are doubled so that `a.b` and `a_b` get different labels.
  const label = idOf(address).replaceAll(/[^a-z0-9-]/gi, (one) => (one === '_' ? '__' : `_${one.charCodeAt(0)}_`))
  const isAppRole = place.mount === AUTH_MOUNT
  const own = Object.entries(settings).filter(([name, one]) =>
    isAppRole ? SETTING_NAMES.includes(name) : one !== null,
  )
  const values = own.map(([name, one]): [string, string] => [name, expression(one)])
  if (isAppRole)
    return [
      `resource "vault_approle_auth_backend_role" "${label}" {`,
      ...aligned([['backend', quoted(place.mount)], ['role_name', quoted(place.name)], ...values], '  '),
      '',
      '  depends_on = [vault_policy.hub, vault_generic_endpoint.approle_tuning]',
      '}',
    ].join('\n')
  return [
    `resource "vault_generic_endpoint" "role-${label}" {`,
    `  path                 = ${quoted(rolePath(place))}`,
    '  ignore_absent_fields = true',
    '',
    '  data_json = jsonencode({',
    ...aligned(values, '    '),
    '  })',
    '',
    '  depends_on = [vault_policy.hub]',
    '}',
  ].join('\n')
}

function aligned(values: readonly (readonly [string, string])[], indent: string): string[] {
  const width = Math.max(...values.map(([name]) => name.length))
  return values.map(([name, value]) => `${indent}${name.padEnd(width)} = ${value}`)
}

function expression(value: Json): string {
  if (typeof value === 'string') return quoted(value)
  if (typeof value !== 'object' || value === null) return JSON.stringify(value)
  if (Array.isArray(value)) return `[${(value as readonly Json[]).map(expression).join(', ')}]`
  const members = Object.entries(value).map(([name, one]) => `${quoted(name)} = ${expression(one)}`)
  return members.length === 0 ? '{}' : `{ ${members.join(', ')} }`
}

/**
 * Quotes a string for HCL. JSON quoting would not work, because HCL has no `\b` or `\f` escape.
 *
 * A `$` or `%` before `{` becomes a Unicode escape. HCL's usual escape, `$${`, is ambiguous after another `$`.
 */
function quoted(text: string): string {
  const escaped = text.replaceAll(/["\\\p{Cc}\p{Cf}\p{Zl}\p{Zp}]|[$%](?=[$%]*\{)|#(?=#(?:vso)?\[)/gu, (one) => {
    if (one === '"' || one === '\\') return `\\${one}`
    const code = (one.codePointAt(0) ?? 0).toString(16)
    return code.length > 4 ? `\\U${code.padStart(8, '0')}` : `\\u${code.padStart(4, '0')}`
  })
  return `"${escaped}"`
}

/** Escapes template sequences for a heredoc, which does not support backslash escapes. */
function literal(text: string): string {
  return text.replaceAll(/[$%]+\{/g, (found) => `\${${quoted(found)}}`)
}
