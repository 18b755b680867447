/** Finds the values of a clone that count as missing, because nobody replaced a sample's placeholder. */
import { findPlaceholders } from '../../../airflow/detect/index.ts'
import type { Json } from '../../../base/sensitive/index.ts'
import { localSecrets } from '../model/local-secrets.ts'
import type { Project } from '../project/project.ts'
import { filesBeforeAdoption } from './history.ts'

/** A password such as `changeme` is real if the project's own containers are set up with it. */
export function placeholderTest(project: Project): (name: string, value: Json) => boolean {
  let isLocal: ReturnType<typeof localSecrets> | undefined
  return (name, value) =>
    findPlaceholders(name, value).some(
      ({ text, mayWork }) =>
        !mayWork || !(isLocal ??= localSecrets(project.containers(filesBeforeAdoption(project))))(name, [text]),
    )
}
