/**
 * Notes where other programs get another value from a line of an `.env` file than python-dotenv does. The `.env` of a
 * hub is also read by Docker Compose (`env_file`), a shell (`set -a; . ./.env`) and Node, and each treats quotes in its
 * own way. This file applies the rules of each, and a note says why the value differs. Pure; nothing is run.
 *
 * Invariant: notes are fixed texts, and hold no piece of the value.
 */
import { parseDotenv } from '../../../hub/index.ts'
import { parseEnvFile } from '../compose/env-file.ts'
import type { Note } from '../found.ts'
import { type Assignment, assignmentOf } from './assignment.ts'
import { nodeValue } from './node-reader.ts'
import { shellReading } from './shell-reader.ts'

/** Longer assignments are not compared, because people do not write such values by hand. */
const MAX_LENGTH = 64 * 1024
/** A variable that python-dotenv, Compose and a shell replace by the same value. Which value does not matter here. */
const REFERENCE = /\$\{[A-Za-z_]\w*(?::-[\w.,@:/ -]*)?\}/g

/** `written`: the lines of one assignment. */
export function dialectNotes(written: string): Note[] {
  const own = assignmentOf(written)
  if (own === undefined || written.length > MAX_LENGTH) return []
  const neutral = assignmentOf(written.replaceAll(REFERENCE, 'R'))
  const text = neutral === undefined ? undefined : pythonValue(neutral)
  if (neutral === undefined || text === undefined) return []
  const hasReference = own.rest !== neutral.rest
  const notes = [
    composeNote(neutral, text),
    shellNote(neutral, text),
    nodeNote(neutral, text, hasReference && own.quote !== "'"),
    hasReference && own.quote === "'" ? SINGLE : undefined,
  ]
  return notes.flatMap((note) => (note === undefined ? [] : [{ kind: 'dialect', text: note }]))
}

const NOTHING = { get: (): undefined => undefined }
const SINGLE = 'python-dotenv also replaces ${NAME} within single quotes; Plenum keeps the text as it is written'

/** The value that python-dotenv reads, under a name that every reader takes. */
function pythonValue({ rest }: Assignment): string | undefined {
  return parseDotenv(`K=${rest}`, NOTHING).values.get('K')?.value.reveal()
}

function composeNote(assignment: Assignment, text: string): string | undefined {
  const { name, isNameQuoted, rest, quote } = assignment
  if (isNameQuoted || !/^[\p{L}\p{N}_.\-[\]]+$/u.test(name)) return COMPOSE_REFUSES
  const value = parseEnvFile(`K=${rest}`, NOTHING.get).values.get('K')?.value.reveal()
  if (value === text) return undefined
  if (quote !== "'" && rest.includes('$$')) return 'Docker Compose makes one $ of $$'
  if (quote !== "'" && /\$[A-Za-z_]/.test(rest)) return 'Docker Compose also replaces $NAME without braces'
  if (value === undefined) return COMPOSE_REFUSES
  if (quote === "'") return 'Docker Compose keeps \\\\ within single quotes as it is written'
  if (quote === '"') return 'Docker Compose reads other escapes within double quotes'
  return 'Docker Compose reads another value, and begins a comment at " #" alone'
}

const COMPOSE_REFUSES = 'Docker Compose refuses the whole file because of this line'

function shellNote(assignment: Assignment, text: string): string | undefined {
  const reading = shellReading(assignment)
  if (reading.kind === 'other') return `a shell ${reading.text}`
  if (reading.text === text) return undefined
  if (assignment.quote === undefined) return 'a shell interprets the quotes and backslashes in it'
  return 'a shell reads other escapes within quotes'
}

function nodeNote({ isNameQuoted, rest, quote }: Assignment, text: string, hasReference: boolean): string | undefined {
  if (isNameQuoted) return 'Node reads the quotes as a part of the name'
  const value = nodeValue(rest)
  if (value === text) return hasReference ? NODE_REFERENCE : undefined
  if (quote !== undefined) return 'Node reads other escapes within quotes'
  if (rest.startsWith('`')) return 'Node reads backticks as quotes'
  return 'Node cuts the value at the #'
}

const NODE_REFERENCE = 'Node does not replace ${NAME}'
