/**
 * Maps the YAML library's error codes to Plenum's messages. The library's own messages are not used because they may
 * quote the file.
 */
import type { ErrorCode } from 'yaml'
import type { Complaint } from './messages.ts'

const MESSAGES: Readonly<Record<ErrorCode, Omit<Complaint, 'code'>>> = {
  ALIAS_PROPS: { text: 'a YAML alias cannot have an anchor or a tag' },
  BAD_ALIAS: {
    text: 'invalid YAML alias, or its anchor is not defined earlier in the file',
    hint: 'quote strings that start with *',
  },
  BAD_COLLECTION_TYPE: { text: 'the YAML tag does not match the type of its value' },
  BAD_DIRECTIVE: { text: 'invalid YAML directive', hint: 'quote strings that start with %' },
  BAD_DQ_ESCAPE: {
    text: 'invalid escape sequence in a double-quoted string',
    hint: 'use single quotes, or write \\\\ for a backslash',
  },
  BAD_INDENT: { text: 'incorrect indentation', hint: 'align all keys of a mapping in the same column' },
  BAD_PROP_ORDER: { text: 'misplaced YAML anchor or tag' },
  BAD_SCALAR_START: { text: 'an unquoted string cannot start with this character', hint: 'quote the string' },
  BLOCK_AS_IMPLICIT_KEY: {
    text: 'a nested mapping cannot start on the same line as its parent key',
    hint: 'quote strings that contain ": "',
  },
  BLOCK_IN_FLOW: { text: 'an indented block cannot be inside { } or [ ]' },
  DUPLICATE_KEY: { text: 'duplicate key' },
  IMPOSSIBLE: { text: 'invalid YAML' },
  KEY_OVER_1024_CHARS: { text: 'this key is too long', hint: 'check the lines above for a missing quote' },
  MISSING_CHAR: { text: 'missing comma, colon, space, closing quote or closing bracket' },
  MULTILINE_IMPLICIT_KEY: {
    text: 'a key cannot span multiple lines',
    hint: 'check the lines above for a missing colon or quote',
  },
  MULTIPLE_ANCHORS: { text: 'a value cannot have more than one YAML anchor' },
  MULTIPLE_DOCS: {
    text: 'the file has more than one YAML document',
    hint: 'remove the second --- and everything after it',
  },
  MULTIPLE_TAGS: { text: 'a value cannot have more than one YAML tag' },
  NON_STRING_KEY: { text: 'keys must be strings' },
  RESOURCE_EXHAUSTION: { text: 'the YAML is nested too deeply' },
  TAB_AS_INDENT: { text: 'tabs cannot be used for indentation', hint: 'indent with spaces' },
  TAG_RESOLVE_FAILED: {
    text: 'unknown YAML tag, or invalid value for the tag',
    hint: 'quote strings that start with !',
  },
  UNEXPECTED_TOKEN: {
    text: 'unexpected token',
    hint: 'check for a missing character in the lines above, or a string that needs quotes',
  },
}

export function describeSyntaxError(code: ErrorCode): Complaint {
  return { code: 'hub-yaml', ...MESSAGES[code] }
}

export const MERGE_CONFLICT: Complaint = {
  code: 'hub-yaml',
  text: 'unresolved merge conflict',
  hint: 'keep the lines that you need from both sides, and delete the markers',
}
