/** Controls for choosing the environment and project of a new entry. */
import { useState } from 'preact/hooks'
import type { Inventory } from '../vault/inventory.ts'
import { defaultEnvironment } from '../vault/session.ts'
import { Select } from './controls.tsx'
import { defaultProject } from '../../src/hub/default-project.ts'

/** The catalogs of each environment in which the user can write. */
export type WritableEnvironments = ReadonlyMap<string, Pick<Inventory, 'catalogs' | 'writable'>>

export function useDestination(places: WritableEnvironments) {
  const [known] = useState(places)
  const [wanted, setWanted] = useState(defaultEnvironment)
  const [project, setProject] = useState('')
  const place = [...known].find(([name]) => name === wanted) ?? [...known][0]
  if (place === undefined) throw new RangeError('no environment has responded')
  const [env, { catalogs, writable }] = place
  const chosen = project || defaultProject(catalogs.map((one) => one.project))
  const catalog = writable.find((one) => one.project === chosen) ?? writable[0] ?? catalogs[0]
  const controls = (
    <div class="pair">
      <Select
        label="Project"
        value={catalog.project}
        options={writable.map((one) => one.project)}
        onChange={setProject}
      />
      <Select label="Environment" value={env} options={[...known.keys()]} onChange={setWanted} />
    </div>
  )
  return { env, catalogs, catalog, controls }
}
