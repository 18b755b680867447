/** What the health checks remember on this machine, in `.plenum/KIND.ENV.json`. The files contain no secrets. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type * as z from 'zod'
import { describeFailure } from '../../base/findings/failure.ts'
import { parseRecord } from '../../base/json/record.ts'
import { writeDurably, writePrivateFile } from '../../base/system/private-files.ts'
import { readStoredFile } from '../../base/text/index.ts'
import type { Session } from '../entries/find.ts'
import { warn } from '../runtime/observer.ts'
import { type OpenHub, shown } from '../runtime/open-hub.ts'
import { isReadable } from '../runtime/role-files.ts'
import { prepareRunFolder } from '../runtime/run-folder.ts'

type Kind = 'probes' | 'answered' | 'restored'

const pathOf = ({ run, environment }: OpenHub, kind: Kind): string => join(run.path, `${kind}.${environment}.json`)

/** An unreadable, damaged or newer record counts as missing, which never makes a check pass. */
export function readLocalRecord<T>(hub: OpenHub, kind: Kind, schema: z.ZodType<T>): T | undefined {
  const path = pathOf(hub, kind)
  const stored = isReadable(path) ? parseRecord(readStoredFile(path).toString()) : undefined
  return stored?.['version'] === 1 ? schema.safeParse(stored).data : undefined
}

/** Only warns on failure, because checks also run in read-only folders. */
export function writeLocalRecord(session: OpenHub & Pick<Session, 'observer'>, kind: Kind, content: object): void {
  const path = pathOf(session, kind)
  try {
    if (!existsSync(session.run.path)) prepareRunFolder(session.run)
    const write = process.platform === 'win32' ? writePrivateFile : writeDurably
    write(path, `${JSON.stringify({ version: 1, ...content })}\n`)
  } catch (error) {
    warn(session.observer, `could not write ${shown(path)}: ${describeFailure(error).problems[0]?.message}`)
  }
}
