/** The warning for an administrator who grants the `backup` role, with instructions for issuing its credentials. */
import { backupRole } from '../../core/backups/policy.ts'
import { AUTH_MOUNT, type Hub } from '../../hub/index.ts'

export function describeBackupAccess({ vault }: Hub): string {
  return `can download a snapshot of the whole Vault, with every team's data (encrypted with Vault's keys), and can read every secret in the mount ${vault.mount} in plaintext, including other teams' secrets`
}

/** Returns the warning as comment lines that are valid in both shell and Terraform. */
export function backupNotice(hub: Hub): string {
  const role = `auth/${AUTH_MOUNT}/role/${backupRole(hub)}`
  return [
    `# WARNING: the role ${backupRole(hub)} ${describeBackupAccess(hub).replace(', and ', ',\n# and ')}.`,
    "# The hub's operator cannot issue credentials for this role. On the backup machine, run `plenum backup setup`",
    '# with your token, or put these files into .plenum/credentials/ENVIRONMENT/backup, with mode 0600:',
    `#   vault read -field=role_id ${role}/role-id >role_id`,
    `#   vault write -f -field=secret_id ${role}/secret-id >secret_id`,
  ].join('\n')
}
