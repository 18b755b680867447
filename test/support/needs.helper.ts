import type { TestContext } from 'vitest'
import { findProgramOutside } from '../../src/base/system/programs.ts'

/** Skips the test unless the program is on the PATH. */
export function needs(program: string, skip: TestContext['skip']): void {
  skip(findProgramOutside(program, import.meta.dirname, process.env) === undefined, `${program} is not installed`)
}
