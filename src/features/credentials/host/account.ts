/** Looks up a user of the host, and lets root act with that user's rights. */
import { CommandError } from '../../../base/findings/failure.ts'
import { runSystem, trySystem } from '../../../core/systemd/host.ts'

export interface Account {
  readonly name: string
  readonly uid: number
  /** The primary group comes first. */
  readonly groups: readonly number[]
  readonly home: string
}

export async function findAccount(user: string): Promise<Account | undefined> {
  const { stdout } = await trySystem('getent', 'passwd', '--', user)
  const [name = '', , uid, , , home = '/'] = stdout.split(':')
  if (uid === undefined) return undefined
  const groups = (await runSystem('id', '--groups', '--', name)).trim().split(' ').map(Number)
  return { name, uid: Number(uid), groups, home }
}

/** @throws {CommandError} unless the user exists and is not root */
export async function requireAccount(
  user: string,
  hint = 'pass --user with the unprivileged user that Airflow runs as, or --compose with the folder of its clone',
): Promise<Account> {
  const account = await findAccount(user)
  if (account !== undefined && account.uid !== 0) return account
  const why =
    account === undefined ? `there is no user ${JSON.stringify(user)}` : "root could read the host's own login"
  throw new CommandError('host-unfit', `${why}; nothing was changed`, { hint })
}

/** `work` must be synchronous, because the whole process changes its user. */
export function asAccount<T>({ uid, groups }: Account, work: () => T): T {
  const become = (ids: readonly number[]): void => {
    process.setgroups?.(ids)
    process.setegid?.(ids[0] ?? 0)
  }
  const own = [process.getegid?.() ?? 0, ...(process.getgroups?.() ?? [])]
  become(groups)
  process.seteuid?.(uid)
  try {
    return work()
  } finally {
    process.seteuid?.(0)
    become(own)
  }
}
