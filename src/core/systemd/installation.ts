/**
 * Installs users, folders, files and units as root.
 *
 * Invariant: an installation that fails is undone, and a replaced file that has no secret is saved as `NAME.before`.
 */
import {
  chmodSync,
  chownSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { CommandError, describeFailure } from '../../base/findings/failure.ts'
import type { Sensitive } from '../../base/sensitive/index.ts'
import { writeAtomically } from '../../base/system/atomic-write.ts'
import { idOfAccount, isUnitActive, runSystem, trySystem } from './host.ts'

export interface SystemPath {
  readonly path: string
  readonly mode: number
  /** Default: root. */
  readonly owner?: string | undefined
  /** Default: root. */
  readonly group?: string | undefined
}

export interface SystemFile extends SystemPath {
  readonly text: string | Sensitive<string>
}

export interface Installation {
  /** System users, each with a group of the same name. */
  readonly users?: readonly string[]
  readonly groups?: readonly string[]
  /** Parents come first. */
  readonly folders: readonly SystemPath[]
  readonly files: readonly SystemFile[]
  /** The units to enable and to start or restart. */
  readonly units: readonly string[]
}

export function unitFile(unit: string, text: string): SystemFile {
  return { path: `/etc/systemd/system/${unit}`, mode: 0o644, text }
}

const textOf = ({ text }: SystemFile): string => (typeof text === 'string' ? text : text.reveal())

export function changeOf(file: SystemFile): 'create' | 'replace' | 'keep' {
  if (!existsSync(file.path)) return 'create'
  return readFileSync(file.path, 'utf8') === textOf(file) ? 'keep' : 'replace'
}

/** Returns one line for each change that `install` would make. */
export async function describeInstallation(wanted: Installation): Promise<string[]> {
  const lines: string[] = []
  for (const [kind, name] of await missingAccounts(wanted))
    lines.push(`create ${kind === 'passwd' ? 'user' : 'group'} ${name}`)
  for (const { path } of wanted.folders) if (!existsSync(path)) lines.push(`create ${path}/`)
  for (const file of wanted.files) {
    const change = changeOf(file)
    const saved = change === 'replace' && typeof file.text === 'string' ? `, saving it as ${file.path}.before` : ''
    if (change !== 'keep') lines.push(`${change} ${file.path}${saved}`)
  }
  for (const unit of wanted.units) lines.push(`${(await isUnitActive(unit)) ? 'restart' : 'enable and start'} ${unit}`)
  return lines
}

type Undo = (() => unknown)[]

/** Installs, and then calls `verify`, which throws if the result does not work. @throws {CommandError} */
export async function install<T>(wanted: Installation, verify: () => Promise<T>): Promise<T> {
  const undo: Undo = []
  const running: string[] = []
  for (const unit of wanted.units) if (await isUnitActive(unit)) running.push(unit)
  try {
    undo.push(async () => {
      await runSystem('systemctl', 'daemon-reload')
      for (const unit of running) await runSystem('systemctl', 'restart', unit)
    })
    // A stopped service cannot replace one of its folders with a link while root writes there.
    for (const unit of running) await runSystem('systemctl', 'stop', unit)
    await addAccounts(wanted, undo)
    for (const folder of wanted.folders) await putFolder(folder, undo)
    for (const file of wanted.files) await putFile(file, undo)
    await runSystem('systemctl', 'daemon-reload')
    for (const unit of wanted.units) {
      const wasEnabled = (await trySystem('systemctl', 'is-enabled', '--quiet', unit)).failure === undefined
      undo.push(() => runSystem('systemctl', ...(wasEnabled ? ['stop'] : ['disable', '--now']), unit))
      await runSystem('systemctl', 'enable', '--now', unit)
    }
    return await verify()
  } catch (cause) {
    throw await undone(cause, undo)
  }
}

async function undone(cause: unknown, undo: Undo): Promise<CommandError> {
  const left: string[] = []
  for (const step of undo.toReversed())
    try {
      await step()
    } catch (error) {
      left.push(...describeFailure(error).problems.map(({ message }) => message))
    }
  const { problems } = describeFailure(cause)
  const outcome = left.length === 0 ? 'the installation was undone' : `undoing it failed too: ${left.join('; ')}`
  const hint = problems.flatMap((one) => one.hint ?? []).join('\n')
  return new CommandError('install-failed', `${problems.map(({ message }) => message).join('; ')}; ${outcome}`, {
    ...(hint === '' ? {} : { hint }),
    cause,
  })
}

async function missingAccounts({ users = [], groups = [] }: Installation): Promise<['passwd' | 'group', string][]> {
  const missing: ['passwd' | 'group', string][] = []
  for (const name of [...users, ...groups])
    if ((await idOfAccount('group', name)) === undefined) missing.push(['group', name])
  for (const name of users) if ((await idOfAccount('passwd', name)) === undefined) missing.push(['passwd', name])
  return missing
}

async function addAccounts(wanted: Installation, undo: Undo): Promise<void> {
  for (const [kind, name] of await missingAccounts(wanted)) {
    const noLogin = ['--gid', name, '--home-dir', '/nonexistent', '--shell', '/usr/sbin/nologin']
    await (kind === 'group'
      ? runSystem('groupadd', '--system', name)
      : runSystem('useradd', '--system', ...noLogin, name))
    // `userdel` may have removed the user's group already.
    undo.push(async () => {
      if ((await idOfAccount(kind, name)) !== undefined)
        await runSystem(kind === 'group' ? 'groupdel' : 'userdel', name)
    })
  }
}

interface Permissions {
  readonly uid: number
  readonly gid: number
  readonly mode: number
}

async function permissionsOf({ path, mode, owner = 'root', group = 'root' }: SystemPath): Promise<Permissions> {
  const [uid, gid] = [await idOfAccount('passwd', owner), await idOfAccount('group', group)]
  if (uid !== undefined && gid !== undefined) return { uid, gid, mode }
  throw new CommandError('install-failed', `cannot give ${path} to ${owner}:${group}, which does not exist`)
}

function setPermissions(path: string, { uid, gid, mode }: Permissions): void {
  chownSync(path, uid, gid)
  chmodSync(path, mode & 0o7777)
}

/** Follows only root's links, because another user's link could lead root to any file. */
function resolved(path: string): string {
  const found = lstatSync(path, { throwIfNoEntry: false })
  if (found?.isSymbolicLink() !== true) return path
  if (found.uid === 0) return realpathSync(path)
  throw new CommandError('install-failed', `${path} is a link that does not belong to root`)
}

async function putFolder(folder: SystemPath, undo: Undo): Promise<void> {
  const path = resolved(folder.path)
  const permissions = await permissionsOf(folder)
  const before = lstatSync(path, { throwIfNoEntry: false })
  if (before === undefined) {
    const parent = mkdirSync(dirname(path), { recursive: true, mode: 0o755 })
    mkdirSync(path, { mode: 0o700 })
    undo.push(() => rmSync(parent ?? path, { recursive: true, force: true }))
  } else undo.push(() => setPermissions(path, before))
  setPermissions(path, permissions)
}

async function putFile(file: SystemFile, undo: Undo): Promise<void> {
  const path = resolved(file.path)
  const permissions = await permissionsOf(file)
  const before = lstatSync(path, { throwIfNoEntry: false })
  if (before === undefined) undo.push(() => rmSync(path, { force: true }))
  else {
    const content = readFileSync(path)
    undo.push(() => writeOwned(path, content, before))
    if (typeof file.text === 'string' && changeOf(file) === 'replace') {
      if (!existsSync(`${path}.before`)) undo.push(() => rmSync(`${path}.before`, { force: true }))
      writeOwned(`${path}.before`, content, before)
    }
  }
  writeOwned(path, textOf(file), permissions)
}

function writeOwned(path: string, content: string | Buffer, permissions: Permissions): void {
  writeAtomically(path, (temporary) => {
    writeFileSync(temporary, content, { mode: 0o600, flag: 'wx', flush: true })
    setPermissions(temporary, permissions)
    renameSync(temporary, path)
  })
}
