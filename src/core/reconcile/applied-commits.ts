/**
 * The record of the newest applied commit of each repository. The hub has one record. Each project has another for
 * `--project`, so that a team's pipeline cannot affect other teams. Each also has its pipeline's last login.
 */
import * as z from 'zod'
import { appliedCommitsPath } from '../../hub/access/record-rules.ts'
import { unlessDenied } from '../apply/index.ts'
import type { AppliedCommit, CommitUpdate } from '../plan/index.ts'
import { changeRecord, readRecord, type RecordTarget, type VaultRecord } from '../records/vault-record.ts'
import { HOST_NAME } from '../../hub/access/host-roles.ts'
import type { HubRole } from '../../hub/index.ts'

const ID = z.string().regex(/^[0-9a-f]{40,64}$/)
const COMMIT = z.object({
  repository: z.string(),
  id: ID,
  time: z.number().int().min(0),
  root: ID.optional(),
  declared: z.record(z.string(), z.string()).optional(),
})
const LOGIN = z.object({ serial: z.string(), host: z.string().regex(HOST_NAME), issuedBefore: z.number() }).partial()
const SCHEMA = z.object({ commits: z.array(COMMIT), login: LOGIN.optional() })

/** Identifies a secret ID by its metadata. */
export interface PipelineLogin {
  readonly serial?: string | undefined
  /** The joined runner that issued it. */
  readonly host?: string | undefined
  /** In Unix ms. All that is known of a secret ID that Plenum did not issue. */
  readonly issuedBefore?: number | undefined
}

function recordOf(
  team: string | undefined,
): VaultRecord<{ readonly commits: readonly AppliedCommit[]; readonly login?: PipelineLogin | undefined }> {
  return { pathOf: (hub) => appliedCommitsPath(hub, team), schema: SCHEMA, empty: { commits: [] } }
}

/** @throws {CommandError | VaultError} */
export function readAppliedCommits(
  at: RecordTarget,
  team: string | undefined,
  onDamaged?: (path: string) => void,
): Promise<readonly AppliedCommit[] | 'hidden'> {
  const record = recordOf(team)
  const ifDamaged = (path: string) => {
    onDamaged?.(path)
    return record.empty
  }
  return unlessDenied(
    async () => (await readRecord({ ...record, ...(onDamaged && { ifDamaged }) }, at)).content.commits,
  )
}

/** If another apply has recorded a commit since the plan, the later one stays. @throws {CommandError | VaultError} */
export async function recordCommits(at: RecordTarget, updates: readonly CommitUpdate[]): Promise<void> {
  for (const { team, commit, replaces } of updates)
    await changeRecord(recordOf(team), at, ({ commits, login }) => {
      const there = commits.find(({ repository }) => repository === commit.repository)
      if (there !== undefined && there.id !== replaces && there.time >= commit.time) return undefined
      return { commits: [...commits.filter((one) => one !== there), commit], login }
    })
}

export function teamOf({ purpose }: HubRole): string | undefined {
  return 'project' in purpose ? (purpose.vaultName ?? purpose.project) : undefined
}

/** @throws {CommandError | VaultError} */
export async function readPipelineLogin(at: RecordTarget, role: HubRole): Promise<PipelineLogin | undefined> {
  return (await readRecord(recordOf(teamOf(role)), at)).content.login
}

/** @throws {CommandError | VaultError} */
export function recordPipelineLogin(at: RecordTarget, role: HubRole, login: PipelineLogin | undefined): Promise<void> {
  return changeRecord(recordOf(teamOf(role)), at, (stored) =>
    JSON.stringify(stored.login) === JSON.stringify(login) ? undefined : { ...stored, login },
  )
}
