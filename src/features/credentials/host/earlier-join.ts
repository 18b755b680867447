/** Finds how this host last joined, so that joining again needs no options. */
import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import type { Invitation } from '../../../core/hosts/invitation.ts'
import { readServed } from '../../../core/runtime/served.ts'
import { readDelivery } from './delivery.ts'
import { layoutOf } from '../../../core/hosts/layout.ts'

interface JoinChoices {
  readonly compose?: string | undefined
  readonly user?: string | undefined
  readonly apiUser?: string | undefined
  readonly python?: string | undefined
}

/** @throws {CommandError} */
export function earlierJoin(invitation: Invitation): JoinChoices {
  const { loginFile, servedFile } = layoutOf(invitation)
  if (invitation.purpose !== 'airflow' || !existsSync(loginFile)) return {}
  const { uid, compose, launch, server } = readDelivery(loginFile)
  return {
    user: String(uid),
    apiUser: server && String(server.uid),
    compose: compose && readServed(dirname(servedFile))?.folder,
    python: launch?.python,
  }
}
