/** Decodes the base64 values under `data` in a Kubernetes Secret. */
import { type Sensitive, sensitive } from '../../../base/sensitive/index.ts'
import type { Note } from '../found.ts'
import { decodeExactly } from '../../../base/text/decode.ts'
import { plenum } from '../../../base/findings/command-line.ts'

export type Decoded =
  | { readonly kind: 'text'; readonly value: Sensitive<string>; readonly notes: readonly Note[] }
  | { readonly kind: 'refused'; readonly text: string; readonly hint: string }

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/

/** Decodes base64 to UTF-8 text. Like Kubernetes, it ignores line breaks in the input. */
export function base64Text(written: string): Decoded {
  const text = written.replaceAll(/[\r\n]/g, '')
  if (text.length % 4 !== 0 || !BASE64.test(text)) {
    const hint = 'encode the value as base64, or move the plain value to "stringData"'
    return {
      kind: 'refused',
      text: 'the value is not valid base64, which Kubernetes requires in the "data" field of a Secret',
      hint,
    }
  }
  const clear = decodeExactly(Buffer.from(text, 'base64'))
  if (clear === undefined) {
    const hint = `Vault stores only text: skip the entry with --except, or store it as base64 with ${plenum('add')}`
    return { kind: 'refused', text: 'the value is binary, so it is not imported', hint }
  }
  return { kind: 'text', value: sensitive(clear), notes: clear.endsWith('\n') ? [LINE_BREAK] : [] }
}

const LINE_BREAK: Note = {
  kind: 'dialect',
  text: 'the decoded value ends with a newline, which is imported too (echo adds one unless you pass -n)',
}
