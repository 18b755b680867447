/** The keys of plenum.yaml that earlier releases accepted. A hub loads without them, and `plenum upgrade` deletes them. Pure. */
import type { Json } from '../base/sensitive/index.ts'
import type { RemovedKey } from './hub.ts'
import { isMapping, valueAt } from './value.ts'

export function removedKeysIn(plain: Json | undefined): RemovedKey[] {
  const environments = valueAt(plain, ['environments'])
  const page = ['airflow', 'page']
  const ofEnvironments = Object.keys(isMapping(environments) ? environments : {}).flatMap((name): RemovedKey[] => {
    const [sync, skip] = [
      ['environments', name, 'maintenance', 'sync'],
      ['environments', name, 'maintenance', 'skip'],
    ]
    const skipped = valueAt(plain, skip)
    return [
      ...(valueAt(plain, sync) === undefined ? [] : [{ keys: sync }]),
      ...(Array.isArray(skipped) && skipped.includes('sync')
        ? [{ keys: skip, rest: skipped.filter((check) => check !== 'sync') }]
        : []),
    ]
  })
  return [...(valueAt(plain, page) === undefined ? [] : [{ keys: page }]), ...ofEnvironments]
}
