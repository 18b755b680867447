/** Tells the user that a variable no longer reaches the values that a compose line once built from it. */
import { readStoredFile } from '../../../base/text/index.ts'
import { mentions } from '../../../base/text/mentions.ts'
import { type Observer, warn } from '../../../core/runtime/observer.ts'
import { type OpenHub } from '../../../core/runtime/open-hub.ts'
import { caselessKey } from '../../../sources/clean-up/index.ts'
import { objectOfName } from '../../../sources/dags/index.ts'
import { readMoveRecord } from '../model/move-record.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export function warnOfBuiltValues(open: OpenHub, source: string, observer: Observer): void {
  const { file, entries } = open.hub
  for (const [name, template] of readMoveRecord(readStoredFile(file).toString())) {
    if (name === source || !mentions([template]).has(source)) continue
    const object = objectOfName(name)
    const { id = name } = entries.find((one) => object && caselessKey(one) === caselessKey(object)) ?? {}
    warn(
      observer,
      `${id} keeps its value: it was built from ${source} before the adoption, and is now stored whole`,
      `if it must change too, run ${plenum(`edit ${id}`, open.environment)}`,
    )
  }
}
