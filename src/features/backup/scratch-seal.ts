/**
 * Configures the seal of a temporary server, and lists the files and network addresses that the seal needs. Key files
 * are symlinked, never copied.
 */
import { existsSync, statSync, symlinkSync } from 'node:fs'
import { isAbsolute, join } from 'node:path'
import type { ClusterDescription } from '../../core/cluster/description.ts'
import { readClusterFolder, readText, sealVariables } from '../../core/cluster/folder.ts'
import type { Session } from '../../core/entries/find.ts'
import { shown } from '../../core/runtime/open-hub.ts'
import { BackupError } from '../../core/backups/errors.ts'
import type { Backup } from '../../core/backups/stored.ts'
import { HclSyntaxError, parseSyntax, type SyntaxEntry, type SyntaxNode } from '../../server/hcl/index.ts'
import type { BackupKeys } from './keys.ts'
import type { SealAccess } from './sandbox.ts'

const REAL_NODE_BLOCKS = ['storage', 'ha_storage', 'listener', 'audit', 'service_registration']

export interface ScratchSeal {
  /** The seal's description, or the text of a `seal` block. */
  readonly seal: ClusterDescription['seal'] | string
  readonly env: Readonly<Record<string, string>>
  /** Undefined if Plenum cannot determine what the seal connects to, as with a cloud KMS. */
  readonly access: SealAccess | undefined
}

/** @throws {BackupError} 'backup-locked' */
export function configureScratchSeal(
  { hub, environment }: Session,
  backup: Backup,
  keys: BackupKeys,
  folder: string,
): ScratchSeal {
  const { type } = backup.seal
  if (type === 'shamir') return { seal: { kind: type }, env: {}, access: { files: [] } }
  if (keys.seal !== undefined) return sealInFile(keys.seal)
  const described = readClusterFolder({ hub: hub.file, environment, dir: keys.dir })
  const lacking = (what: string) =>
    new BackupError('backup-locked', `${backup.name} needs its ${type} seal, but ${what} is missing`)
  if (described?.seal.kind !== type) throw lacking("the cluster's folder")
  const { seal, path, nodes } = described
  const home = join(path, nodes[0]?.name ?? '')
  const files: string[] = []
  const link = (file: string, name: string): void => {
    if (!existsSync(file)) throw lacking(shown(file))
    symlinkSync(file, join(folder, name))
    files.push(file)
  }
  if (seal.kind === 'static') link(seal.keyFile, 'seal.key')
  if (seal.kind === 'static' && seal.previous) link(seal.previous.keyFile, 'previous-seal.key')
  if (seal.kind === 'transit' && seal.hasCa) link(join(home, 'transit-ca.pem'), 'transit-ca.pem')
  return {
    seal,
    env: sealVariables(home),
    access: { files, address: seal.kind === 'transit' ? seal.address : undefined },
  }
}

/**
 * Reads a `seal` block from a file. Rejects a file with a full server configuration, because the temporary server would
 * then use a real node's storage, ports and peers.
 */
function sealInFile(file: string): ScratchSeal {
  const text = readText(file)
  const blocks = blocksIn(text)
  const keys = new Set(blocks.map(({ key }) => key))
  if (!keys.has('seal') || REAL_NODE_BLOCKS.some((key) => keys.has(key)))
    throw new BackupError('backup-locked', `${shown(file)} must contain only the server's seal block`)
  const [only, ...others] = blocks
  return { seal: text, env: {}, access: only && others.length === 0 ? accessOf(only.value) : undefined }
}

/**
 * Parses the HCL blocks. On a syntax error, returns an empty list instead of throwing, because the parser's message
 * could quote a secret key.
 */
function blocksIn(text: string): readonly SyntaxEntry[] {
  try {
    return parseSyntax(text).entries
  } catch (error) {
    if (error instanceof HclSyntaxError) return []
    throw error
  }
}

function accessOf(block: SyntaxNode): SealAccess | undefined {
  const [labelled] = block.kind === 'object' ? block.entries : []
  if (labelled?.value.kind !== 'object') return undefined
  const settings = new Map(
    labelled.value.entries.flatMap(({ key, value }) => (value.kind === 'string' ? [[key, value.value] as const] : [])),
  )
  const files = [...settings].flatMap(([key, value]) => {
    const path = value.replace(/^file:\/\//, '')
    return isAbsolute(path) && existsSync(path) && (key === 'tls_ca_path' || statSync(path).isFile()) ? path : []
  })
  if (labelled.key === 'static') return { files }
  const address = settings.get('address') ?? ''
  return labelled.key === 'transit' && /^https?:/.test(address) && URL.canParse(address)
    ? { files, address }
    : undefined
}
