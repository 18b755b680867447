import { describe, expect, it } from 'vitest'
import { EMPTY_LINE, type Line, pause, receive, textOf } from './line-editor.ts'

const PAUSE = null
const marked = (text: string) => `\u001B[200~${text}\u001B[201~`

function outcome(...events: readonly (string | null)[]): [string, Line['end']] {
  const line = events.reduce((one, event) => (event === PAUSE ? pause(one) : receive(one, event)), EMPTY_LINE)
  return [textOf(line), line.end]
}

describe('a paste', () => {
  const cases = ['\r', '\n', '\r\n'].flatMap((eol) =>
    ['{\n\t"a": "é😀"\n\n}', 'one\ntwo\n'].flatMap((text) => {
      const sent = text.replaceAll('\n', eol)
      return [sent, marked(sent)].map((input) => ({ text, input }))
    }),
  )

  it.each(cases)('is read completely and waits for Enter, wherever it is split: $input', ({ text, input }) => {
    const characters = [...input]
    for (const at of characters.keys()) {
      const chunks = [characters.slice(0, at).join(''), characters.slice(at).join('')]
      expect(outcome(...chunks, PAUSE)).toEqual([text, undefined])
      expect(outcome(...chunks, PAUSE, '\r', PAUSE)).toEqual([text, 'submit'])
    }
  })

  it('survives a slow connection', () => {
    expect(outcome('\u001B[200~a\r', PAUSE, 'b\u001B', PAUSE, '[201~\r', PAUSE)).toEqual(['a\nb', 'submit'])
    expect(outcome('{\r', PAUSE, '"a": 1\r', PAUSE, '}', PAUSE, '\r', PAUSE)).toEqual(['{\n"a": 1\n}', 'submit'])
    expect(outcome('-----BEGIN PRIVATE KEY-----\r', PAUSE)[1]).toBeUndefined()
  })

  it('can be cancelled if its end marker never arrives', () => {
    expect(outcome('\u001B[200~a', PAUSE, '\u0003')[1]).toBe('cancel')
  })
})

it.each([
  ['secret\r', 'secret', 'submit'],
  ['secret\r\n', 'secret', 'submit'],
  ['\r', '', 'submit'],
  ['ab😀\u007Fc\r', 'abc', 'submit'],
  ['ac\u001B[Db\u001BOH>\u001B[3~\u001B[F<\u001B[A\r', '>bc<', 'submit'],
  ['one two \u0017three\u0004', 'one three', 'submit'],
  [`${marked('a\rb')}\u0015c\r`, 'c', 'submit'],
  ['a\u0003b\r', 'a', 'cancel'],
  ['a\u001B', 'a', 'cancel'],
  ['\u0004', '', 'cancel'],
])('typing %j gives %j', (input, text, end) => {
  expect(outcome(input, PAUSE)).toEqual([text, end])
})
