/** A project folder as used by adopt and `doctor --fix`: its files, their draft edits, and their git status. */
import { existsSync, lstatSync, realpathSync, statSync } from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { astroBase } from '../model/astro.ts'
import { composeWords, type Deployment } from '../model/deployment.ts'
import { hunksBetween, shownDiff } from '../model/diff.ts'
import { Draft, type Snapshot } from '../model/draft.ts'
import { formatOf } from '../model/settings.ts'
import type { FileEdit } from '../../../sources/clean-up/index.ts'
import type { CodeEdits } from '../../../sources/dags/edits/index.ts'
import { excerptOf, vocabularyOf } from '../../../sources/dags/excerpt.ts'
import type { CodeFile } from '../../../sources/dags/facts.ts'
import { pythonParser } from '../../../sources/dags/parser.ts'
import { NotEditable } from '../../../hub/index.ts'
import { type Container, readContainers, type TextFile, type TextFiles } from '../../../sources/read/index.ts'
import type { ValuesSource } from '../../../sources/read/helm/releases/declaration.ts'
import { sensitive } from '../../../base/sensitive/index.ts'
import { decodeText, encodeLike, isText } from '../../../base/text/index.ts'
import { abridged } from '../../../base/text/plural.ts'
import { isDevServer, projectFiles } from '../../doctor/index.ts'
import { CommandError } from '../../../base/findings/failure.ts'
import { diskFilesWith, filesOfFolder } from '../../import/index.ts'
import { type EnvironmentOptions, HUB_FILE } from '../../../core/runtime/open-hub.ts'
import { isInside } from '../../../base/system/programs.ts'
import { git } from '../../../base/system/git.ts'
import { envSourceOf, processEnvOf, type ProcessEnvSource } from '../../../core/runtime/process-env.ts'
import { append } from '../../../base/collections/groups.ts'
import { isKeyFile } from '../model/file-secrets.ts'
import { type MoveRecord, readMoveRecord, namedServices } from '../model/move-record.ts'
import { composeEnvFiles } from './compose-env.ts'
import { shellQuote } from '../../../airflow/index.ts'

/** In the data saved for `--undo`, a hunk with this name means that Plenum created the file. */
export const NEW_FILE = 'the new file'

/** In the same data, the name of the hunk of a key file that Plenum deleted, followed by the file's mode. */
const DELETED_FILE = 'the deleted file, with mode '

export function modeOfDeleted(names: readonly string[]): number | undefined {
  const name = names.find((one) => one.startsWith(DELETED_FILE))
  return name === undefined ? undefined : Number.parseInt(name.slice(DELETED_FILE.length), 8)
}

/** Reads what `noteMove` added to the names of a hunk. */
export function notedMoves(names: readonly string[]): { name: string; path: string }[] {
  return names.flatMap((one) => {
    const [, name, path] = /^(\S+) \(now at (.+)\)$/.exec(one) ?? []
    return name === undefined || path === undefined ? [] : { name, path }
  })
}

/** Matches Python files and the folders from which Airflow loads Python code. */
const CODE = /\.py$|\b(?:dags|plugins|include)(?:\/[^.]*)?$/

export interface ProjectOptions extends EnvironmentOptions {
  /** Values for `${NAME}` in the compose files, ahead of the shell's. No program gets them. */
  readonly interpolated?: ((name: string) => string | undefined) | undefined
  /** The compose services that run Airflow. Default: those of the adoption, or else detected. */
  readonly airflowService?: readonly string[] | undefined
}

export class Project {
  readonly folder: string
  readonly deployment: Deployment
  readonly env: ProcessEnvSource
  /** What Compose gets as `--env-file`. */
  readonly envFiles: readonly string[]
  /** The services that the user named as Airflow's, in this run or an earlier one. */
  readonly airflowServices: readonly string[] | undefined
  readonly draft: Draft
  /** The files that may contain Airflow's settings. */
  readonly settings: readonly string[]
  readonly requirements: string | undefined
  /** The text that Plenum adds to a chart's values. It contains no secrets, so the diff shows its lines unredacted. */
  ownText: string | undefined
  readonly #airflowVersion: string
  readonly #interpolated: ProjectOptions['interpolated']
  /**
   * The contents of each file when it was first read. Plenum refuses to overwrite a file that has changed on disk since
   * then.
   */
  readonly #bytes = new Map<string, Buffer | undefined>()
  /** Maps each file's real path to the path by which it was first requested. */
  readonly #paths = new Map<string, string>()
  readonly #names: string[] = []
  /** By file. */
  readonly #moves = new Map<string, string[]>()

  /** `airflowVersion` determines which services an Astro CLI project has. */
  constructor(path: string, deployment: Deployment, options: ProjectOptions, airflowVersion = '3') {
    this.folder = resolve(path)
    this.deployment = deployment
    this.#interpolated = options.interpolated
    this.airflowServices = namedServices(options.airflowService, decodeText(this.originalFile(HUB_FILE)))
    const inherited = processEnvOf(options)
    this.envFiles = composeEnvFiles(this.folder, deployment, inherited, this.moveRecord())
    const processEnv =
      this.envFiles.length === 0 ? inherited : { ...inherited, COMPOSE_ENV_FILES: this.envFiles.join() }
    this.env = envSourceOf({ processEnv })
    this.#airflowVersion = airflowVersion
    this.draft = new Draft(
      (one) => this.#textOf(one),
      (one) => this.#nameOf(one),
      this.pathOf(this.envFiles.at(-1) ?? join(this.at(deployment.home), '.env')),
    )
    const home = this.at(deployment.home)
    const { texts, airflowHome = home } = filesOfFolder(home, options, this.composeFiles())
    const sources = deployment.kind === 'helm' ? ['env-file', 'helm'] : ['env-file', 'compose']
    const given = this.airflow().flatMap(({ envFiles, mounts, dockerfile }) => [
      ...envFiles,
      ...(dockerfile === undefined ? [] : [dockerfile.path]),
      ...mounts.map(({ source, target }) => (target.endsWith('airflow.cfg') ? source : join(source, 'airflow.cfg'))),
    ])
    const files = [
      ...texts.flatMap((one) => (sources.includes(one.source) ? one.files : [])),
      ...[airflowHome, join(home, 'config')].map((one) => join(one, 'airflow.cfg')),
      ...[deployment.files, deployment.included ?? [], deployment.config ?? []].flat().map((file) => this.at(file)),
      ...[...given, ...this.envFiles].filter(
        (file) => isInside(this.folder, file) && !isInside(this.at('.plenum'), file),
      ),
    ]
    this.settings = [...new Set(files.filter((file) => existsSync(file)).map((file) => this.pathOf(file)))]
    const lists = [home, this.folder].map((folder) => this.pathOf(join(folder, 'requirements.txt')))
    this.requirements = deployment.kind === 'astro' ? lists[0] : lists.find((file) => existsSync(this.at(file)))
  }

  /** Whether Airflow is started by docker compose, directly or through the Astro CLI. */
  get hasContainers(): boolean {
    return this.deployment.kind === 'compose' || this.deployment.kind === 'astro'
  }

  /** Returns the absolute paths of the compose files that exist. */
  composeFiles(): string[] | undefined {
    return this.hasContainers ? this.deployment.files.map((file) => this.at(file)).filter(existsSync) : undefined
  }

  /** Returns the start of a `docker compose` command that runs in the deployment's folder. */
  composeCommand(envFiles: readonly string[] = []): string {
    const given = envFiles.length > 0 ? envFiles : this.envFiles
    const flags = given.flatMap((file) => ['--env-file', relative(this.at(this.deployment.home), file)])
    return [...composeWords(this.deployment), ...flags].map(shellQuote).join(' ')
  }

  /** Returns where a release's values are, with absolute paths. */
  valuesLayers(): ValuesSource[] | undefined {
    return this.deployment.chart?.layers.map((one) => ({ ...one, file: this.at(one.file) }))
  }

  /**
   * Returns the compose services with the pending edits applied. `instead` overrides file contents, keyed by absolute
   * path.
   */
  containers(instead: ReadonlyMap<string, TextFile> = new Map()): readonly Container[] {
    if (!this.hasContainers) return []
    const { kind, home } = this.deployment
    const drafted = this.draft.changed().map((path) => [this.at(path), this.draftedFile(path)] as const)
    const files = diskFilesWith(new Map([...drafted, ...instead]))
    const own = this.deployment.files.flatMap((path) => files.read(this.at(path)) ?? [])
    const env = {
      get: (name: string) => (name === 'PWD' ? this.at(home) : (this.#interpolated?.(name) ?? this.env.get(name))),
    }
    const { airflowServices } = this
    if (kind === 'compose') return readContainers(own, { env, files, airflowServices, calledIn: this.at(home) })
    const bytes = Buffer.from(astroBase(this.#airflowVersion))
    const base = { path: join(this.at(home), 'compose.yaml'), shown: 'the Astro CLI', bytes }
    const withoutDotenv: TextFiles = { read: (path, from) => (path === '.env' ? undefined : files.read(path, from)) }
    return readContainers([base, ...own], { env, files: withoutDotenv, airflowServices })
  }

  /** Returns Airflow's services, except those that disable the secrets backend, such as a test runner. */
  airflow(): Container[] {
    const all = this.containers().filter(({ isAirflow }) => isAirflow)
    const isOff = ({ environment }: Container): boolean => environment.get('AIRFLOW__SECRETS__BACKEND')?.reveal() === ''
    return all.some((one) => one.runsDags && !isOff(one)) ? all.filter((one) => !isOff(one)) : all
  }

  /** Returns the names of the services that run a Vault in dev mode. */
  devServers(): string[] {
    return this.containers()
      .filter(({ image, command, environment }) => isDevServer({ image, command, names: [...environment.keys()] }))
      .map(({ name }) => name)
  }

  at(path: string): string {
    return resolve(this.folder, path)
  }

  pathOf(file: string): string {
    return relative(this.folder, file)
  }

  /**
   * Returns the project's code as it is on disk. Any text file counts as code unless it holds settings, documentation
   * or data. Code that is too large or binary is returned as an excerpt. `unseen` lists the code that was not read.
   */
  code(): { code: CodeFile[]; unseen: string[] } {
    const files = projectFiles(this.folder, this.env.all())
    const code = files.paths.flatMap((path) => {
      const isSetting = this.settings.includes(path) && formatOf(path) !== undefined
      const text =
        isSetting || formatOf(path) === 'env' || /\.(?:md|rst|csv|tsv|jsonl|parquet|log|png|jpg)$/.test(path)
          ? undefined
          : files.read(path)
      return text === undefined ? [] : { path, text }
    })
    const unread = [...files.unread.keys()].filter((path) => CODE.test(path))
    const vocabulary = vocabularyOf(
      unread.length === 0
        ? []
        : [
            ...files.paths,
            ...code.map(({ text }) => text),
            ...this.settings.map((path) => decodeText(this.draftedFile(path))),
            ...this.airflow().flatMap(({ environment }) => [...environment.keys()]),
          ],
    )
    const excerpts = unread.flatMap((path) => files.scan(path, (chunks) => excerptOf(path, chunks, vocabulary)) ?? [])
    const closed = unread.filter((path) => !excerpts.some((one) => one.path === path))
    const outside = this.airflow()
      .flatMap(({ mounts }) => mounts)
      .filter(({ source, target }) => !isInside(this.folder, source) && [source, target].some((one) => CODE.test(one)))
      .map(({ source }) => this.pathOf(source))
    return { code: [...code, ...excerpts], unseen: [...new Set([...closed, ...outside])] }
  }

  /** Applies the edits of `code` to the draft. */
  takeCode(code: readonly CodeFile[], { files, names }: CodeEdits): void {
    const before = new Map(code.map(({ path, text }) => [path, text]))
    for (const { path, text } of files) {
      this.draft.attempt(path, () => {
        if (![before.get(path), text].includes(this.draft.read(path)))
          throw new NotEditable('the file changed after it was read')
        this.draft.write(path, text)
      })
    }
    this.#names.push(...names.flatMap((name) => [name, name.replace('AIRFLOW_CONN_', '').toLowerCase()]))
  }

  moveRecord(): MoveRecord {
    return readMoveRecord(decodeText(this.originalFile(HUB_FILE)))
  }

  /** Tells `--undo` which entry has the current value of a variable that leaves this file. */
  noteMove(file: string, name: string, path: string): void {
    append(this.#moves, file, `${name} (now at ${path})`)
  }

  /** Returns a file's drafted contents in the file's on-disk encoding. */
  drafted(path: string): Buffer {
    return this.#encoded(path, this.draft.isChanged(path) ? this.draft.read(path) : undefined)
  }

  draftedFile(path: string): TextFile {
    return { path: this.at(path), shown: path, bytes: this.drafted(path) }
  }

  originalFile(path: string): TextFile {
    return { path: this.at(path), shown: path, bytes: this.#encoded(path, undefined) }
  }

  /** Supplies the contents of files that this user cannot open. */
  supply(contents: ReadonlyMap<string, Buffer>): this {
    for (const [path, bytes] of contents) this.#bytes.set(path, bytes)
    return this
  }

  /** Returns the edits between two states of the draft. Default: from the files on disk to the current draft. */
  async edits({
    from = new Map(),
    to = this.draft.snapshot(),
  }: {
    from?: Snapshot
    to?: Snapshot
  } = {}): Promise<FileEdit[]> {
    const parse = await pythonParser()
    const own = (path: string): string | undefined => (this.deployment.files.includes(path) ? this.ownText : undefined)
    const paths = [...new Set([...from.keys(), ...to.keys()])].filter((path) => from.get(path) !== to.get(path))
    return paths.sort().map((path) => {
      const [before, after] = [this.#encoded(path, from.get(path)), this.#encoded(path, to.get(path))]
      const isNew = this.#bytesOf(path) === undefined && !from.has(path)
      const original = this.#textOf(path) ?? ''
      const isDeleted = after.length === 0 && isKeyFile(path, original)
      const mode = isDeleted ? (statSync(this.at(path)).mode & 0o777).toString(8) : undefined
      const names = isNew ? [NEW_FILE] : isDeleted ? [DELETED_FILE + mode] : []
      const more = [...names, ...(this.#moves.get(path) ?? [])]
      const hunks = hunksBetween(before.toString('latin1'), after.toString('latin1'))
      return {
        path: this.at(path),
        shown: path,
        before: sensitive(before),
        after: sensitive(after),
        hunks: sensitive(
          hunks.map((hunk, index) => (index === 0 ? { ...hunk, names: [...hunk.names, ...more] } : hunk)),
        ),
        names,
        diff: shownDiff(path, from.get(path) ?? original, to.get(path) ?? original, this.#names, parse, own(path)),
        notes: [],
      }
    })
  }

  /**
   * Requires a clean git working tree, ignoring untracked files. If `needsGit` is true, also rejects a folder that is
   * not in a git repository.
   */
  requireClean(needsGit: boolean): void {
    // Skip .dockerignore, because a killed adopt may have added a line to it. That change must not block the next
    // attempt.
    const args = ['--porcelain', '-uno', '--', '.', ':!*.dockerignore']
    const statusOf = (cwd: string) => git('status', args, { cwd, env: this.env.all() }).stdout
    const own = statusOf(this.folder)
    // Also run git in the folder of each edited file. The file may be in a submodule, and git reports a submodule's
    // changes only when it runs inside the submodule.
    const edited = new Set(this.draft.changed().map((path) => dirname(this.at(path))))
    const below = [...edited].filter((folder) => folder !== this.folder && existsSync(folder))
    if (own === undefined && !needsGit && !existsSync(this.at('.git'))) return
    const statuses = [own, ...below.map(statusOf)]
    if (statuses.every((status) => status?.length === 0)) return
    // Each line has two status letters and a space before the path.
    const paths = [...new Set(statuses.flatMap((status) => status?.toString().match(/(?<=^.{3}).+/gm) ?? []))]
    const why =
      paths.length === 0 ? 'is not in a readable git repository' : `has uncommitted changes in ${abridged(paths, 5)}`
    throw new CommandError('adopt-tree-dirty', `${this.folder} ${why}`, { status: 2 })
  }

  #encoded(path: string, text: string | undefined): Buffer {
    const bytes = this.#bytesOf(path) ?? Buffer.alloc(0)
    return text === undefined ? bytes : encodeLike({ bytes }, text)
  }

  #nameOf(path: string): string {
    const real = existsSync(this.at(path)) ? realpathSync(this.at(path)) : this.at(path)
    const name = this.#paths.get(real) ?? path
    this.#paths.set(real, name)
    return name
  }

  #bytesOf(path: string): Buffer | undefined {
    if (!this.#bytes.has(path)) this.#bytes.set(path, diskFilesWith(new Map()).read(this.at(path))?.bytes)
    return this.#bytes.get(path)
  }

  #textOf(path: string): string | undefined {
    const bytes = this.#bytesOf(path)
    if (bytes === undefined && lstatSync(this.at(path), { throwIfNoEntry: false }) === undefined) return undefined
    if (bytes === undefined) throw new NotEditable(`${path} cannot be read`)
    if (!isInside(realpathSync(this.folder), realpathSync(this.at(path))))
      throw new NotEditable(`${path} is outside the project`)
    if (!isText({ bytes })) throw new NotEditable(`${path} is not valid UTF-8`)
    return decodeText({ bytes, shown: path })
  }
}
