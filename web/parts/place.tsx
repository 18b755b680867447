/** The choice of the environment and the project in which something new is written. */
import { useState } from 'preact/hooks'
import type { Catalogs } from '../model/entry.ts'
import { defaultEnvironment } from '../vault/session.ts'
import { Select } from './controls.tsx'

/** The catalogs of each environment that has answered. */
export type Places = ReadonlyMap<string, Catalogs>

export function usePlace(places: Places) {
  const [known] = useState(places)
  const [wanted, setWanted] = useState(defaultEnvironment)
  const [project, setProject] = useState('')
  const place = [...known].find(([name]) => name === wanted) ?? [...known][0]
  if (place === undefined) throw new RangeError('no environment has answered')
  const [env, catalogs] = place
  const catalog = catalogs.find((one) => one.project === project) ?? catalogs[0]
  const controls = (
    <div class="pair">
      <Select
        label="Project"
        value={catalog.project}
        options={catalogs.map((one) => one.project)}
        onChange={setProject}
      />
      <Select label="Environment" value={env} options={[...known.keys()]} onChange={setWanted} />
    </div>
  )
  return { env, catalogs, catalog, controls }
}
