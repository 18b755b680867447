/** `plenum cluster init`, `unseal`, `harden`, `rekey` and `root-token`. */
import type { OidcClient } from '../keys/harden-steps.ts'
import { hardenCluster } from '../keys/harden.ts'
import { initCluster, previewInit } from '../keys/init.ts'
import type { KeyFile } from '../keys/key-files.ts'
import type { NodesOptions } from '../../../core/cluster/nodes.ts'
import { firstRootToken, newRootToken, previewNewRootToken } from '../keys/root-token.ts'
import { rekeyCluster } from '../keys/rekey.ts'
import { DEFAULT_ADMIN } from '../../../hub/index.ts'
import { previewUnseal, unsealCluster } from '../keys/unseal.ts'
import { usageError } from '../../../base/findings/failure.ts'
import { type OpenHub, openHub, shown } from '../../../core/runtime/open-hub.ts'
import { readVaultEnvironment } from '../../../vault/index.ts'
import { identitiesOf, passwordOf, secretIn, sharesOf } from './key-input.ts'
import { concludeDryRun, startDryRun } from '../../../terminal/dry-run.ts'
import { interruptible } from '../../../terminal/interrupt.ts'
import type { Screen } from '../../../terminal/screen.ts'
import { approving } from '../../../terminal/approving.ts'
import type { HardenFlags, InitFlags, NodesFlags, RekeyFlags, RootTokenFlags, UnsealFlags } from './options.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export function atNodes<T>(
  flags: NodesFlags,
  screen: Screen,
  work: (hub: OpenHub, how: NodesOptions) => Promise<T>,
): Promise<T> {
  const hub = openHub(flags, screen, 'unchecked')
  return interruptible((signal) =>
    work(hub, { dir: flags.dir, keys: flags.keys, waitMs: flags.wait, observer: screen, signal }),
  )
}

export async function init(flags: InitFlags, screen: Screen): Promise<number> {
  const { holder: holders, threshold, rootHolder } = flags
  if (flags.dryRun === true)
    return concludeDryRun(
      screen,
      await atNodes(flags, screen, (hub, how) => previewInit(hub, { ...how, holders, threshold, rootHolder })),
    )
  const done = await atNodes(flags, screen, (hub, how) =>
    initCluster(hub, { ...how, holders, threshold, rootHolder, handOut: (files) => showKeys(files, screen) }),
  )
  screen.document(done)
  screen.say(
    `Vault is serving; ${done.threshold} of ${done.shares} key shares are needed to ${done.kind === 'unseal' ? 'unseal a node or ' : ''}generate a root token`,
  )
  screen.say(
    `${done.shares > 1 ? 'give each key holder their file, then' : 'now'} run ${plenum(`cluster harden${done.files.length > done.shares ? ' --identity FILE' : ''}`)}`,
  )
  return done.files.some(({ unwritten }) => unwritten !== undefined) ? 1 : 0
}

function showKeys(files: readonly KeyFile[], screen: Screen): void {
  for (const { file, holder, unwritten } of files) {
    if (unwritten === undefined) {
      screen.print(`${shown(file)}  for ${holder.join(', ')}`)
      continue
    }
    const hint = `SAVE THE MESSAGE BELOW: it is the only copy, encrypted for ${holder.join(', ')}`
    screen.fail(`${shown(file)} cannot be written: ${unwritten.why}`, hint, 'cluster-keys-unwritten')
    screen.sayAlways(unwritten.message)
  }
  screen.say('initialised; waiting until Vault is unsealed and ready')
}

export async function unseal(flags: UnsealFlags, screen: Screen): Promise<number> {
  if (flags.dryRun === true)
    return concludeDryRun(
      screen,
      await atNodes(flags, screen, (hub, how) => previewUnseal(hub, { ...how, shares: sharesOf(flags, screen) })),
    )
  const done = await atNodes(flags, screen, (hub, how) =>
    unsealCluster(hub, { ...how, shares: sharesOf(flags, screen) }),
  )
  screen.document(done)
  screen.say(
    `${done.unsealed.length === 0 ? 'no node was sealed' : `unsealed ${done.unsealed.join(', ')}`}; the leader is ${done.leader}`,
  )
  return 0
}

export async function harden(flags: HardenFlags, screen: Screen): Promise<number> {
  const { admin = DEFAULT_ADMIN, passwordFile, rateLimit } = flags
  const dryRun = startDryRun(flags, screen)
  const done = await atNodes(flags, screen, async (hub, how) =>
    hardenCluster(hub, {
      ...how,
      admin: flags.admin,
      password: passwordOf(admin, passwordFile, screen, how.signal),
      identities: flags.identity && identitiesOf(flags, screen),
      rateLimit,
      oidc: await oidcOf(flags, screen, how.signal),
      approve: approving(flags, screen),
      preview: dryRun?.preview,
    }),
  )
  if (dryRun !== undefined) return dryRun.conclude()
  screen.document(done)
  if (done.issued.length > 0)
    screen.say(`new credentials in .plenum/credentials/${flags.environment}: ${done.issued.join(', ')}`)
  screen.say(
    { declined: 'nothing was changed', unchanged: 'the cluster is already hardened', changed: 'done' }[done.outcome],
  )
  if (done.rootEnded) {
    screen.say(
      `the root token was revoked. You are logged in as ${admin}; to log in again later, run ${plenum(`login --admin ${admin}`)}`,
    )
    screen.say(`to get a new root token, run ${plenum('cluster root-token --generate')} with the holders' keys`)
    warnOfToken(screen)
  }
  return done.outcome === 'declined' ? 1 : 0
}

async function oidcOf(
  { oidcIssuer: issuer, oidcClientId: id, oidcSecretFile: file }: HardenFlags,
  screen: Screen,
  signal: AbortSignal,
): Promise<OidcClient | undefined> {
  if ((issuer ?? id ?? file) === undefined) return undefined
  if (issuer !== undefined && id !== undefined && file !== undefined)
    return { issuer, id, secret: await secretIn(file, screen, signal) }
  throw usageError(
    'the OIDC client settings are incomplete',
    'pass --oidc-issuer, --oidc-client-id and --oidc-secret-file together',
  )
}

export async function rekey(flags: RekeyFlags, screen: Screen): Promise<number> {
  const dryRun = startDryRun(flags, screen)
  const done = await atNodes(flags, screen, (hub, how) =>
    rekeyCluster(hub, {
      ...how,
      holders: flags.holder,
      threshold: flags.threshold,
      shares: sharesOf(flags, screen),
      approve: approving(flags, screen),
      preview: dryRun?.preview,
    }),
  )
  if (dryRun !== undefined) return dryRun.conclude()
  if (done === undefined) {
    screen.say('nothing was changed')
    return 1
  }
  screen.document(done)
  screen.say(`the shares are replaced: replace every copy of the key folder, then run ${plenum('status')}`)
  if (flags.identity === undefined) screen.say('keep the shares that you entered: backups from their time need them')
  return 0
}

export async function rootToken(flags: RootTokenFlags, screen: Screen): Promise<number> {
  if (flags.dryRun === true && flags.generate === true)
    return concludeDryRun(
      screen,
      await atNodes(flags, screen, (hub, how) => previewNewRootToken(hub, { ...how, shares: sharesOf(flags, screen) })),
    )
  const token = await atNodes(flags, screen, (hub, how) =>
    flags.generate === true
      ? newRootToken(hub, { ...how, shares: sharesOf(flags, screen) })
      : firstRootToken(hub, { ...how, identities: identitiesOf(flags, screen) }),
  )
  if (flags.dryRun === true) return concludeDryRun(screen, ['print the initial root token, which is still valid'])
  screen.document({ token: token.reveal() })
  screen.print(token.reveal())
  screen.say(
    `this token has unlimited access and never expires; to revoke it, set VAULT_TOKEN to the token and run ${plenum('cluster harden')}`,
  )
  return 0
}

function warnOfToken(screen: Screen): void {
  if (readVaultEnvironment(screen.io.env).token !== undefined)
    screen.warn(
      'VAULT_TOKEN is set, so Plenum will use that token instead of your new login session',
      'unset VAULT_TOKEN to use the session',
    )
}
