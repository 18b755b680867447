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
    expect(decodeText({ bytes })).toBe('a=ü\r\nb=€')
  })

  it.each([
    ['undeclared windows-1252', Buffer.from('a=1\nb=\xfc\nc=3', 'latin1')],
    ['a lone surrogate in UTF-16', Buffer.from('\uFEFFa=1\nb=\uD800\nc=3', 'utf16le')],
  ])('are refused with file and line: %s', (_, bytes) => {
    expect(() => decodeText({ bytes, shown: '.env' })).toThrow(/^\.env:2 is not valid UTF-(8|16LE) text$/)
  })

  it('keep the rest of a bad line when `decodeLossy` decodes them', () => {
    expect(decodeLossy({ bytes: Buffer.from('a="\xfc\n"', 'latin1') })).toBe('a="\uFFFD\n"')
  })

  it.each(['latin1', 'windows-1252'] as const)('are decoded with the specified code page: %s', (encoding) => {
    const bytes = Buffer.from([0x47, 0x72, 0xfc, 0xdf, 0x65, 0x20, 0x80, 0x92, 0x9f, 0xa0])
    expect(decodeText({ bytes }, encoding)).toBe('Grüße €’Ÿ\u00A0')
  })

  it('are decoded by their byte order mark, regardless of the specified encoding', () => {
    for (const bytes of [Buffer.from('\uFEFFü'), Buffer.from('\uFEFFü', 'utf16le')]) {
      expect(decodeText({ bytes }, 'latin1')).toBe('ü')
    }
  })
})

it("text is encoded in the file's original encoding", () => {
  const before = [Buffer.from('ü'), Buffer.from('\uFEFFü'), Buffer.from('\uFEFFü', 'utf16le'), utf16be('\uFEFFü')]
  expect(before.map((bytes) => encodeLike({ bytes }, 'ü'))).toEqual(before)
})
