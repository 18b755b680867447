/**
 * A step in which trading adds an entry as the web UI does, and analytics merges a change that declares the same ID.
 * The merge is reverted afterwards.
 */
import { SAME_ID } from './hub.helper.ts'
import { requireNone } from './invariants.helper.ts'
import type { Kind } from './step.helper.ts'
import { pipelineRun } from './value-steps.helper.ts'

const PATH = `airflow/connections/trading/${SAME_ID}`
const OWN = { conn_type: 'http', password: { generate: {} } }

export const SAME_ID_STEP: Kind = {
  weight: 4,
  writes: 4,
  async plan(context) {
    const { world, oracle, step, note } = context
    const { hub, pipeline, repository } = world
    const { prod } = world.vaults
    const { contents } = oracle.values.prod
    const isElsewhere = contents.get(`airflow/connections/${SAME_ID}`)?.live !== undefined
    const hasCommonRole = (await prod.request('GET', `sys/policies/acl/plenum-${hub}-airflow`)).status === 200
    if (repository.head.teams !== 'apart' || hasCommonRole || isElsewhere) return []

    const password = context.newSecret(SAME_ID)
    const written = await prod.request('POST', `${hub}/data/${PATH}`, { data: { conn_type: 'http', password } })
    const marks = { 'managed-by': 'plenum', hub, project: 'trading', source: 'ui' }
    const custom_metadata = { ...marks, 'plenum-version': String(written.body.data.version) }
    await prod.request('POST', `${hub}/metadata/${PATH}`, { custom_metadata })
    oracle.values.prod.contents = await prod.contents(hub)
    const before = JSON.stringify(oracle.values.prod.contents.get(PATH))

    const fields = context.choose([{ external: true }, OWN, { ...OWN, share_with: ['trading'] }])
    const declaration = structuredClone(repository.head)
    Object.assign(declaration.projects['analytics']?.connections ?? {}, { [SAME_ID]: fields })
    pipeline.declaration = declaration
    note(`trading saves ${SAME_ID} in the web UI, and analytics declares it as ${JSON.stringify(fields)}`)
    const run = pipelineRun(context)
    let isMerged = true
    return [
      {
        ...run,
        orders: (name, secret) => name === SAME_ID || run.orders?.(name, secret) === true,
        async after(ran, isDone) {
          await run.after?.(ran, isDone)
          if (!isMerged) return
          const token = await prod.tokenWith([`plenum-${hub}-ci-analytics`])
          requireNone('isolated', [
            ...(JSON.stringify(oracle.values.prod.contents.get(PATH)) === before ? [] : [`${PATH} has changed`]),
            ...((await prod.read(hub, PATH, token)) === undefined ? [] : [`ci-analytics reads ${PATH}`]),
          ])
          isMerged = ran.cutAt !== undefined && step.rerun === 'at once'
          if (!isMerged) pipeline.declaration = repository.head
        },
      },
    ]
  },
}
