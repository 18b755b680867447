/** Converts offsets in a file to line and column numbers. */
import { LineCounter } from 'yaml'
import type { FilePosition } from '../../base/findings/index.ts'

export function placesIn(file: string, text: string): (at: number) => FilePosition {
  const lines = new LineCounter()
  lines.addNewLine(0)
  for (let end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n', end + 1)) lines.addNewLine(end + 1)
  return (at) => {
    const { line, col: column } = lines.linePos(at)
    return { file, line, column }
  }
}
