/**
 * Puts projects that have a file of their own (`trading: { file: projects/trading.yaml }`) into the hub, as if they
 * stood in plenum.yaml. Everything after this step sees one document, whose messages still name the right file.
 */
import { dirname, resolve } from 'node:path'
import type { Json } from '../base/sensitive/index.ts'
import { credentialFileTest } from './credential-sources.ts'
import type { EnvSource } from './dotenv.ts'
import { type HubDocument, type ParsedText, parseText, readDocument } from './document.ts'
import type { HubFiles } from './env-layers.ts'
import { readHubText } from './hub-text.ts'
import { type Complaint, type DocPath, Findings, type Spot } from './messages.ts'
import { projectsNeeded, standsAlone } from './project-alone.ts'
import { realPath } from './real-path.ts'
import { KNOWN_KEYS } from './schema.ts'
import { isMapping, type Mapping } from './value.ts'

export interface ProjectFileSources {
  /** Absolute path of plenum.yaml. */
  readonly file: string
  readonly env: EnvSource
  readonly files: HubFiles
  /** Texts that count in place of what lies on the disk, by absolute path. */
  readonly texts?: ReadonlyMap<string, ParsedText> | undefined
  /** Where teams are apart: the project that is worked on. The files of others are left out if it can do without. */
  readonly alone?: string | undefined
}

/** The document as it is when no project has a file of its own. */
export function withProjectFiles(document: HubDocument, sources: ProjectFileSources): HubDocument {
  const { plain } = document
  const projects = isMapping(plain) ? plain['projects'] : undefined
  if (!isMapping(plain) || !isMapping(projects)) return document
  const reader = new ProjectFileReader(document, sources)
  const alone = plain['teams'] === 'apart' ? sources.alone : undefined
  const needed = alone === undefined ? undefined : projectsNeeded(plain, alone)
  const whole = Object.fromEntries(
    Object.entries(projects).map(([name, one]) => [name, reader.read(name, one, needed?.has(name) ?? true)]),
  )
  const { unread } = reader
  const isPartial = alone !== undefined && unread.size > 0 && standsAlone(whole, alone, [...unread.values()])
  if (!isPartial) for (const name of unread.keys()) whole[name] = reader.read(name, projects[name] ?? null, true)
  return reader.found.size === 0
    ? document
    : {
        ...joined(document, { ...plain, projects: whole }, reader.found),
        unread: isPartial ? new Set(unread.keys()) : undefined,
      }
}

/** These keys stay in plenum.yaml, because they decide which folders of Vault the project gets and what it may read. */
const HUB_DECIDES: readonly string[] = ['vault_name', 'allow']

/** A project's own file. */
interface Part {
  readonly file: string
  /** Undefined when the file cannot be used at all, or is not needed. */
  readonly document: HubDocument | undefined
}

function joined(document: HubDocument, plain: Json, parts: ReadonlyMap<string, Part>): HubDocument {
  const partAt = (path: DocPath): Part | undefined =>
    path[0] === 'projects' && !HUB_DECIDES.includes(String(path[2])) ? parts.get(String(path[1])) : undefined
  const locate = (spot: Spot) => {
    // The project's name stands in plenum.yaml.
    const isName = spot.path.length === 2 && spot.on === 'key'
    return ((isName ? undefined : partAt(spot.path)?.document) ?? document).locate(spot)
  }
  const used = [...parts].flatMap(([name, { file, document: one }]) =>
    one === undefined ? [] : [[name, file] as const],
  )
  const findings = new Findings(
    locate,
    used.map(([, file]) => file),
  )
  for (const one of [document, ...[...parts.values()].map((part) => part.document)])
    for (const message of [...(one?.findings.errors ?? []), ...(one?.findings.warnings ?? [])]) findings.add(message)
  return {
    plain,
    findings,
    locate,
    has(path) {
      const part = path.length > 2 ? partAt(path) : undefined
      // Nobody knows what a file with errors was meant to have, so nothing counts as missing in it.
      if (part !== undefined && (part.document?.findings.errors.length ?? 1) > 0) return true
      return (part?.document ?? document).has(path)
    },
    projectFiles: new Map(used),
  }
}

class ProjectFileReader {
  readonly found = new Map<string, Part>()
  /** The texts of the files that were not parsed, by project. */
  readonly unread = new Map<string, string>()
  readonly #document: HubDocument
  readonly #sources: ProjectFileSources
  readonly #isCredential: (path: string) => boolean
  /** Projects by the real path of their file. */
  readonly #owners = new Map<string, string>()

  constructor(document: HubDocument, sources: ProjectFileSources) {
    this.#document = document
    this.#sources = sources
    this.#isCredential = credentialFileTest(sources.env, sources.files)
  }

  /** What the project declares: as it is written, or what its own file has. */
  read(name: string, written: Json, isNeeded: boolean): Json {
    if (!isMapping(written) || !Object.hasOwn(written, 'file')) return written
    const { findings } = this.#document
    const { file: named } = written
    const path = ['projects', name, 'file']
    for (const key of Object.keys(written))
      if (key !== 'file' && !HUB_DECIDES.includes(key)) findings.errorAtKey(['projects', name, key], BESIDE_FILE)
    const file = typeof named === 'string' && named !== '' ? resolve(dirname(this.#sources.file), named) : undefined
    const complaint = file === undefined ? NO_PATH : this.#claim(file, name)
    if (file === undefined || complaint !== undefined) {
      this.found.set(name, { file: '', document: undefined })
      findings.error({ path, on: 'value' }, complaint ?? NO_PATH)
      return {}
    }
    const document = this.#open(file, name, isNeeded)
    this.found.set(name, { file, document })
    const content = document === undefined ? {} : contentOf(document, name)
    return { ...content, ...Object.fromEntries(Object.entries(written).filter(([key]) => HUB_DECIDES.includes(key))) }
  }

  /** A team can commit a link in place of its file. */
  #claim(file: string, name: string): Complaint | undefined {
    const real = realPath(file, this.#sources.files)
    if (real !== file && this.#isCredential(file)) return IS_CREDENTIAL
    const owner = this.#owners.get(real) ?? name
    this.#owners.set(real, owner)
    return owner === name ? undefined : takenBy(owner)
  }

  #open(file: string, name: string, isNeeded: boolean): HubDocument | undefined {
    const { files, texts } = this.#sources
    const { findings } = this.#document
    const above = ['projects', name]
    const known = texts?.get(file)
    if (known !== undefined) return readDocument(file, known, above)
    const bytes = files.read(file)
    if (bytes === undefined) {
      const isFolder = files.isFolder?.(file) === true
      findings.error({ path: [...above, 'file'], on: 'value' }, isFolder ? IS_FOLDER : UNREADABLE)
      return undefined
    }
    const read = readHubText(file, bytes)
    if (read.kind !== 'text') findings.add(read.error)
    else if (isNeeded) return readDocument(file, parseText(read.text), above)
    else this.unread.set(name, read.text)
    return undefined
  }
}

/** Checks what only a file of its own can have wrong, and returns the rest. */
function contentOf(document: HubDocument, name: string): Mapping {
  const { findings } = document
  const above = ['projects', name]
  // Text that is not YAML has its message already. A file without anything but comments is one to be filled in.
  if (document.plain === undefined) return {}
  const plain = document.plain ?? {}
  if (!isMapping(plain)) {
    findings.error({ path: above, on: 'value' }, NO_MAPPING)
    return {}
  }
  if (Object.keys(plain).length === 1 && isMapping(plain[name])) {
    findings.error({ path: [...above, name], on: 'key' }, NAMED_AGAIN)
    return {}
  }
  const strangers = Object.keys(plain).filter((key) => HUB_DECIDES.includes(key) || KNOWN_KEYS.hub.includes(key))
  const [first] = strangers
  if (first !== undefined) {
    const isWhole = strangers.includes('projects')
    findings.error({ path: [...above, first], on: 'key' }, isWhole ? WHOLE_HUB : ofHub(first))
    return isWhole ? {} : withoutKeys(plain, strangers)
  }
  if (!Object.hasOwn(plain, 'owner')) findings.warning({ path: above, on: 'value' }, NO_OWNER)
  return plain
}

function withoutKeys(plain: Mapping, keys: readonly string[]): Mapping {
  return Object.fromEntries(Object.entries(plain).filter(([key]) => !keys.includes(key)))
}

const NO_PATH: Complaint = {
  code: 'hub-project-file',
  text: "expected the path of the project's file",
  hint: 'for example  trading: { file: projects/trading.yaml }',
}

const BESIDE_FILE: Complaint = {
  code: 'hub-project-file',
  text: 'only vault_name and allow may stand beside file',
  hint: "move this key with all below it into the project's file",
}

const UNREADABLE: Complaint = {
  code: 'hub-project-file',
  text: "the project's file cannot be read",
  hint: 'is it there, and may you read it? relative paths begin at the folder of plenum.yaml',
}

const IS_CREDENTIAL: Complaint = {
  code: 'hub-reference-credential',
  text: "the project's file is a link to credentials of Plenum, Vault or the CI runner",
  hint: 'replace the link with a file',
}

const IS_FOLDER: Complaint = {
  code: 'hub-project-file',
  text: 'this is a folder',
  hint: 'name the file in it, for example  trading: { file: projects/trading.yaml }',
}

const NO_MAPPING: Complaint = {
  code: 'hub-type',
  text: 'expected owner, connections, variables and secrets',
  hint: 'for example  variables: { trading_greeting: hello }',
}

const WHOLE_HUB: Complaint = {
  code: 'hub-project-file',
  text: 'this is a whole plenum.yaml, and not the file of one project',
  hint: "keep only what is below the project's name, without its indentation: owner, connections, variables, secrets",
}

const NAMED_AGAIN: Complaint = {
  code: 'hub-project-file',
  text: "the project's name belongs only in plenum.yaml",
  hint: 'remove this line and the indentation below it, so that the file begins with owner, connections, variables or secrets',
}

const NO_OWNER: Complaint = {
  code: 'hub-no-owner',
  text: 'this project has no owner, so nobody is known to review its file',
  hint: 'for example  owner: trading@example.com',
}

function takenBy(project: string): Complaint {
  const text = `project ${JSON.stringify(project)} has this file already`
  return { code: 'hub-project-file', text, hint: 'give each project a file of its own' }
}

function ofHub(key: string): Complaint {
  const text = `${key} is for the whole hub, and belongs in plenum.yaml`
  return { code: 'hub-project-file', text, hint: 'move it there, or remove it' }
}
