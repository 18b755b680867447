/** Consent for the programs and credentials that a test may use. */
import { visible } from '../../base/sensitive/index.ts'
import { isRecorded } from '../../core/runtime/consent-records.ts'
import type { OpenHub } from '../../core/runtime/open-hub.ts'
import { interpreterOf, locationOf } from '../../core/workloads/location.ts'
import { probeRequest } from '../../core/workloads/probe-consent.ts'
import { shownAddress } from './model/address.ts'
import { localKeysOf } from './model/hooks.ts'
import type { Subject } from './model/subject.ts'

type Runner = 'hook' | 'builtin' | 'workload'

/** Asks for the consent that a test needs. Returns why the test may not run, if consent is refused. */
export async function consentRefusal(open: OpenHub, subject: Subject, by: Runner): Promise<string | undefined> {
  if (!(await confirmDeclaredTest(open, subject, by)))
    return 'the declared test needs your consent; pass --trust to run it'
  return localAccessRefusal(open, subject, by)
}

async function confirmDeclaredTest({ hub, consent }: OpenHub, subject: Subject, by: Runner): Promise<boolean> {
  const { call, send = [] } = subject.test
  const effects = [
    ...(call === undefined ? [] : [`calls ${call} ${by === 'workload' ? 'where its tasks run' : 'on this machine'}`]),
    ...(send.length === 0 ? [] : [`sends ${send.join(', ')} to ${shownAddress(subject) ?? 'its server'}`]),
  ]
  if (effects.length === 0 || consent === undefined) return true
  const target = visible(`the test of ${subject.id}, which ${effects.join(' and ')}`)
  return consent.obtain({ folder: hub.folder, kind: 'command', target, sends: [] })
}

/**
 * Asks for consent if the test could run a program or use local credentials. Anyone who can edit the connection
 * controls its `extra`, so the user must consent again when a value in `extra` changes.
 */
async function localAccessRefusal(
  { hub, consent }: OpenHub,
  subject: Subject,
  by: Runner,
): Promise<string | undefined> {
  const keys = localKeysOf(subject, by === 'builtin' ? by : 'hook')
  if (keys.length === 0 || consent === undefined) return undefined
  const names = keys.map((key) => `extra.${key}`).join(', ')
  const owner = by === 'workload' ? "Airflow's workers" : 'this machine'
  const isAllowed = await consent.obtain({
    folder: hub.folder,
    kind: 'command',
    target: visible(`the test of ${subject.id}, whose ${names} may run a program or use credentials of ${owner}`),
    sends: [],
    detail: JSON.stringify([
      subject.type,
      subject.fields.get('host')?.reveal(),
      keys.map((key) => subject.extra.reveal()[key]),
    ]),
  })
  if (isAllowed) return undefined
  return `${visible(names)} could make the test run a program or use local credentials; pass --trust to allow that`
}

/** Returns whether the user has agreed to run this interpreter as the environment's `airflow_location`. */
export function isTrustedLocation(open: OpenHub, python: string): boolean {
  const location = locationOf(open)
  if (location?.python === undefined || interpreterOf(open, location.python) !== python) return false
  return isRecorded(open.config, probeRequest(open, location))
}
