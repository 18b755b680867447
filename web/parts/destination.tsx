/** Controls for choosing the environment and project of a new entry. */
import { useState } from 'preact/hooks'
import type { ListedProject } from '../../src/features/ui/routes/list.ts'
import { defaultProject } from '../../src/hub/default-project.ts'
import { Select } from './controls.tsx'
export interface Destinations {
  /** The projects to which the user can add entries, by environment. */
  readonly places: ReadonlyMap<string, readonly ListedProject[]>
  /** What the list shows, which is chosen at first if it is possible. */
  readonly shown: { readonly env: string; readonly project: string | undefined }
}

export function useDestination({ places, shown }: Destinations) {
  const [known] = useState(places)
  const [wanted, setWanted] = useState(shown.env)
  const [name, setName] = useState(shown.project)
  const [env, projects = []] = [...known].find(([one]) => one === wanted) ?? [...known][0] ?? []
  const names = projects.map((one) => one.name)
  const project = projects.find((one) => one.name === (name ?? defaultProject(names))) ?? projects[0]
  if (env === undefined || project === undefined) throw new RangeError('no environment has responded')
  const controls = (
    <div class="pair">
      <Select label="Project" value={project.name} options={names} onChange={setName} />
      <Select label="Environment" value={env} options={[...known.keys()]} onChange={setWanted} />
    </div>
  )
  return { env, project, controls }
}
