import { describe, expect, it } from 'vitest'
import { decodeText, encodeLike, decodeLossy } from './index.ts'

const utf16be = (text: string): Buffer => Buffer.from(text, 'utf16le').swap16()

describe('file bytes', () => {
  it.each([
    ['UTF-8', Buffer.from('a=ü\r\nb=€')],
    ['UTF-8 with a byte order mark', Buffer.from('\uFEFFa=ü\r\nb=€')],
    ['UTF-16 from Windows PowerShell', Buffer.from('\uFEFFa=ü\r\nb=€', 'utf16le')],
    ['big-endian UTF-16', utf16be('\uFEFFa=ü\r\nb=€')],
  ])('are decoded: %s', (_, bytes) => {
    expect(decodeText({ bytes })).toEqual({ text: 'a=ü\r\nb=€', badLines: [] })
  })

  it.each([
    ['undeclared windows-1252', Buffer.from('a=1\nb=\xfc\nc=3', 'latin1')],
    ['a lone surrogate in UTF-16', Buffer.from('\uFEFFa=1\nb=\uD800\nc=3', 'utf16le')],
  ])('produce an empty line for each line that cannot be decoded: %s', (_, bytes) => {
    expect(decodeText({ bytes })).toEqual({ text: 'a=1\n\nc=3', badLines: [2] })
  })

  it('keep the rest of a bad line when `decodeLossy` decodes them', () => {
    expect(decodeLossy({ bytes: Buffer.from('a="\xfc\n"', 'latin1') })).toBe('a="\uFFFD\n"')
  })

  it.each(['latin1', 'windows-1252'] as const)('are decoded with the specified code page: %s', (encoding) => {
    const bytes = Buffer.from([0x47, 0x72, 0xfc, 0xdf, 0x65, 0x20, 0x80, 0x92, 0x9f, 0xa0])
    expect(decodeText({ bytes }, encoding).text).toBe('Grüße €’Ÿ\u00A0')
  })

  it('produce a bad line if the code page has no character for a byte', () => {
    // 0x81 is ü in the DOS code page.
    expect(decodeText({ bytes: Buffer.from([0x61, 0x0a, 0x81]) }, 'windows-1252').badLines).toEqual([2])
  })

  it('are decoded by their byte order mark, regardless of the specified encoding', () => {
    for (const bytes of [Buffer.from('\uFEFFü'), Buffer.from('\uFEFFü', 'utf16le')]) {
      expect(decodeText({ bytes }, 'latin1').text).toBe('ü')
    }
  })
})

it("text is encoded in the file's original encoding", () => {
  const before = [Buffer.from('ü'), Buffer.from('\uFEFFü'), Buffer.from('\uFEFFü', 'utf16le'), utf16be('\uFEFFü')]
  expect(before.map((bytes) => encodeLike({ bytes }, 'ü'))).toEqual(before)
})
