/** Prevents the initial setup from granting the hub access to folders that another team uses. Pure. */
import { shellQuote } from '../../airflow/index.ts'
import { foldersOf, mountedFolders } from '../../hub/access/access-policies.ts'
import { type Hub, ownFolder } from '../../hub/index.ts'
import { VAULT_DEFAULTS } from '../../hub/schema/schema.ts'

const OVERRIDE = 'PLENUM_USE_EXISTING_ENTRIES'

export const OWN_FOLDERS =
  'set vault.connections, vault.variables and vault.projects in plenum.yaml to give the hub its own folders'

export function hasDefaultFolder({ vault }: Hub): boolean {
  return (['connections', 'variables', 'projects'] as const).some((key) => vault[key] === VAULT_DEFAULTS[key])
}

export function folderGrant(hub: Hub): string {
  const folders = mountedFolders(hub).map((folder) => `${folder}/`)
  return `the hub can read, overwrite and destroy everything under ${folders.join(', ')}`
}

/**
 * Returns shell code that stops the script if the hub's folders already contain entries, or overlap with another hub's.
 * The check is skipped if Plenum has already stored its own data for this hub in the mount.
 */
export function requireUnusedFolders(hub: Hub): string {
  const { mount } = hub.vault
  const listed = (folder: string): string => shellQuote(`${mount}/metadata/${folder}`)
  const overrideHint = `If the hub should have access to them, run this script with ${OVERRIDE}=1.`
  return [
    `# Stop if another team uses the hub's folders. Set ${OVERRIDE}=1 to skip this check.`,
    'has_entries() {',
    '  found=$(vault list "$1" 2>&1) && return',
    `  case $found in 'No value found'*) return 1 ;; esac`,
    `  stop "Nothing was changed: cannot check $1 for entries; ${OVERRIDE}=1 skips this check. $found"`,
    '}',
    'mounts=$(vault secrets list)',
    `if [ "\${${OVERRIDE}:-}" != 1 ] && printf '%s\\n' "$mounts" | cut -d' ' -f1 | grep -qxF ${shellQuote(`${mount}/`)} &&`,
    `  ! has_entries ${listed(ownFolder(hub))}; then`,
    ...foldersOf(hub).map((folder) => {
      const text = `Nothing was changed: ${mount}/${folder}/ already contains entries, and this setup would let the hub read, overwrite and destroy them. If they belong to another team, ${OWN_FOLDERS}. ${overrideHint}`
      return `  ! has_entries ${listed(folder)} ||\n    stop ${shellQuote(text)}`
    }),
    "  for policy in $(vault policy list | grep '^plenum-.*-operator$'); do",
    `    for used in $(vault policy read "$policy" | sed -n 's|^path "\\(.*\\)/destroy/\\(.*/\\)\\*" {$|\\1/\\2|p'); do`,
    `      for own in ${mountedFolders(hub)
      .map((folder) => shellQuote(`${folder}/`))
      .join(' ')}; do`,
    '        case $own in "$used"*) ;; *) case $used in "$own"*) ;; *) continue ;; esac ;; esac',
    `        stop "Nothing was changed: $own overlaps with the folders of $policy. "${shellQuote(`If that is another hub's, ${OWN_FOLDERS}. ${overrideHint}`)}`,
    '      done',
    '    done',
    '  done',
    'fi',
  ].join('\n')
}
