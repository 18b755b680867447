/**
 * Checks that the chart's jobs can read Airflow's options from Vault. The jobs exist only during an upgrade, and the chart
 * creates their service accounts even if they are switched off, so only Helm's record of the release shows which ones run.
 */
import { gunzipSync } from 'node:zlib'
import * as z from 'zod'
import { CommandError } from '../../base/findings/failure.ts'
import { admitsAccount, serviceAccountsOf } from '../../hub/index.ts'
import { accountName } from './account-tokens.ts'
import { addAccount, checkedWorkloads, type ReleaseFacts } from './check-release.ts'
import type { Kubectl } from './kubectl.ts'
import type { ReleaseFinding } from './release-findings.ts'
import { parsed } from './workloads.ts'

const RECORD = z.object({ manifest: z.string(), hooks: z.array(z.object({ manifest: z.string() })).nullish() })
const MAX_RECORD_BYTES = 64 * 2 ** 20

export async function jobFindings(facts: ReleaseFacts, kubectl: Kubectl): Promise<ReleaseFinding[]> {
  const scheduler = checkedWorkloads(facts).find(({ component }) => component === 'scheduler')
  const login = scheduler?.role.login
  if (!scheduler || !login || facts.hub.airflow.options.size === 0 || serviceAccountsOf(login).length === 0) return []
  const prefix = accountName(scheduler.account).replace(/scheduler$/, '')
  const refused = facts.accounts.filter(
    (one) =>
      ['migrate-database-job', 'create-user-job'].some((job) => accountName(one) === prefix + job) &&
      !admitsAccount(login, one),
  )
  if (refused.length === 0) return []
  const jobs = await jobAccounts(kubectl, facts.release)
  const text = `role ${scheduler.role.name} does not accept this service account`
  return refused.flatMap((account): ReleaseFinding[] => {
    const own = { kind: 'account', name: accountName(account) } as const
    if ('reason' in jobs)
      return [
        {
          ...own,
          severity: 'warning',
          message: `${text}. Whether its job is switched on was not checked: ${jobs.reason}`,
          hint: `if the job runs, ${addAccount()}`,
        },
      ]
    const effect = "The Helm job that runs with this account cannot read Airflow's options from Vault"
    return jobs.includes(account.name)
      ? [{ ...own, severity: 'error', message: `${text}. ${effect}`, hint: addAccount() }]
      : []
  })
}

/** The record contains the release's secrets, so only account names leave this function. */
async function jobAccounts(
  kubectl: Kubectl,
  { name, namespace }: ReleaseFacts['release'],
): Promise<string[] | { reason: string }> {
  try {
    const printed = await kubectl.run([
      'get',
      'secrets',
      `--namespace=${namespace}`,
      // A job that cannot log in makes the latest revision a failed one.
      `--selector=owner=helm,name=${name},status!=superseded`,
      String.raw`--output=jsonpath={range .items[*]}{.metadata.labels.version} {.data.release}{"\n"}{end}`,
    ])
    const [latest] = [...printed.reveal().matchAll(/^(\d+) (\S+)$/gm)].toSorted((a, b) => Number(b[1]) - Number(a[1]))
    if (latest?.[2] === undefined) return { reason: 'the namespace has no Helm record of the release' }
    const { manifest, hooks } = parsed(RECORD, unpacked(latest[2]))
    return [...manifest.split(/^---$/m), ...(hooks ?? []).map((hook) => hook.manifest)]
      .filter((text) => /^kind: Job$/m.test(text))
      .flatMap((text) => /^ +serviceAccountName: "?([\w.-]+)/m.exec(text)?.[1] ?? [])
  } catch (error) {
    if (error instanceof CommandError && error.code === 'kubectl-failed') return { reason: error.message }
    throw error
  }
}

function unpacked(data: string): string {
  try {
    const zipped = Buffer.from(Buffer.from(data, 'base64').toString(), 'base64')
    return gunzipSync(zipped, { maxOutputLength: MAX_RECORD_BYTES }).toString()
  } catch (cause) {
    throw new CommandError('kubectl-failed', "Helm's record of the release cannot be unpacked", { cause })
  }
}
