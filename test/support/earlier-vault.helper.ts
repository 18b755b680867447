/** Makes a hub in Vault look as an earlier release left it. */
import { OPTIONAL_RULE } from '../../src/hub/access/index-rules.ts'
import { field } from './target.helper.ts'

export async function withoutRevision(target, hub, mount = hub) {
  const path = `${mount}/data/plenum/${hub}/environment`
  const { revision: _, ...data } = field(await target.request('GET', path), 'data', 'data')
  await target.request('POST', path, { body: { data } })
}

/** Removes a policy's rules for the index, the lease and Plenum's other records. */
export function withoutRecordRules(text) {
  const blocks = text.trimEnd().split('\n\n')
  return `${blocks.filter((block) => !block.startsWith(`# ${OPTIONAL_RULE}\n`)).join('\n\n')}\n`
}
