/**
 * Checks that Vault answers at `airflow_address`. That address may be reachable only from Airflow's network, so silence
 * is a problem only for a monitor that has had an answer before.
 *
 * Invariant: no token and no client certificate is sent.
 */
import * as z from 'zod'
import { noToken, sealStatus, VaultClient, VaultError } from '../../vault/index.ts'
import { withClient } from '../../vault/with-client.ts'
import type { Session } from '../entries/find.ts'
import { TRUST_HINT } from '../runtime/consent.ts'
import type { CheckContext } from './context.ts'
import { readLocalRecord, writeLocalRecord } from './local-record.ts'
import { notChecked, type Outcome, problem } from './outcome.ts'
import { plenum } from '../../base/findings/command-line.ts'

const TIMEOUT_MS = 1000
/** A slow answer must not raise an alert. */
const MONITOR_TIMEOUT_MS = 5000
const ANSWERED = z.object({ address: z.string() })

export async function checkAirflowAddress({ session, watched }: CheckContext, isProbed: boolean): Promise<Outcome> {
  const { hub, endpoint, consent } = session
  const address = endpoint.kind === 'remote' ? endpoint.airflowAddress : undefined
  if (address === undefined || address === endpoint.address)
    return { summary: 'Airflow has no separate address for Vault', findings: [] }
  const hasAnswered = watched?.has(address) || readLocalRecord(session, 'answered', ANSWERED)?.address === address
  const isMoot = isProbed && !hasAnswered
  const moot = { summary: 'Airflow reached Vault in the last probe', findings: [] }
  if (isMoot && watched === undefined) return moot
  const about = { subject: address }
  const request = { folder: hub.folder, kind: 'server', target: `Vault at ${address}`, sends: [] } as const
  // A request from the web UI must not wait for a prompt in the server's terminal.
  if (session.visitor !== undefined)
    return { findings: [notChecked(`airflow_address ${address}`, `run ${plenum('status')}`, about)] }
  if ((await consent?.obtain(request)) === false)
    return { findings: [notChecked(`airflow_address ${address} is not trusted`, TRUST_HINT, about)] }
  const fault = await faultAt(session, address, watched && hasAnswered ? MONITOR_TIMEOUT_MS : TIMEOUT_MS)
  if (fault === undefined) {
    watched?.add(address)
    if (!hasAnswered) writeLocalRecord(session, 'answered', { address })
    return { summary: `Vault answers at ${address}`, findings: [] }
  }
  if (isMoot) return moot
  const text = `airflow_address ${address} ${fault}${hasAnswered ? ', but worked before' : ''}`
  const hint = `check the load balancer, or run ${plenum('verify')} to ask Airflow`
  return { findings: [(watched && hasAnswered ? problem : notChecked)(text, hint, about)] }
}

async function faultAt({ endpoint, signal }: Session, address: string, timeoutMs: number): Promise<string | undefined> {
  const { caCert, proxy } = endpoint.connection
  const client = new VaultClient({ address, caCert, proxy, tokens: noToken, timeoutMs, maxRetries: 0 })
  try {
    return (await withClient(client, () => sealStatus(client, signal))).sealed ? 'leads to a sealed node' : undefined
  } catch (error) {
    signal.throwIfAborted()
    if (!(error instanceof VaultError)) throw error
    return `is unreachable from this machine (${error.code})`
  }
}
