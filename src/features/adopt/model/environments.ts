/** Edits `environments` in plenum.yaml. Pure. */
import type { Json } from '../../../base/sensitive/index.ts'
import { setValue, writtenAt } from '../../../hub/index.ts'

/**
 * Sets a value under `environments`. If that key is missing, first declares the implicit `dev` environment so that it
 * is not lost.
 */
export function withEnvironment(text: string, keys: readonly string[], value: Json | undefined): string {
  const hasSome = writtenAt(text, ['environments']) !== undefined
  return setValue(
    hasSome ? text : setValue(text, ['environments', 'dev'], { vault: 'embedded' }),
    ['environments', ...keys],
    value,
  )
}
