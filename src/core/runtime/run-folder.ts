/**
 * The `.plenum` folder next to plenum.yaml, where `plenum up` writes files for Airflow, services and other commands.
 *
 *   .plenum/
 *     .gitignore                     contains `*`, so git ignores the whole folder
 *     store                          the name of the embedded store, if plenum.yaml has no `store`
 *     removed/                       the files that declared entries deleted by `plenum remove`; no secrets
 *     *.<env>.json                   backup destinations, the revocation log, an unfinished restore; see core/backups
 *     airflow.env                    Airflow's settings for environment dev; no secrets
 *     airflow.<env>.env              Airflow's settings for each other environment
 *     compose/                       what the committed compose file refers to, see compose-links.ts
 *     credentials/<env>/<role>/      role_id, secret_id, ca.pem (0600); for airflow also backend_kwargs.json, for a project service.json
 *
 * The embedded environments keep their files, including `removed/` and `*.<env>.json`, outside the work tree:
 *
 *   stores/<name>/                   in the user's data folder, see store-location.ts
 *     stores.json                    maps environments to stores, see stores.ts
 *     vault/                         the embedded server's encrypted store; its key is stored elsewhere
 *     audit.log                      the embedded server's audit log
 *     server.json                    the running server's pid, address, store ID and folder
 *     server.log                     the output of `up --detach`
 *     port                           the embedded server's port, as written to Airflow's settings
 *     started-by                     whether `plenum run` or `plenum up` starts the server, see on-demand.ts
 *     environments/<env>/            the six items from vault/ to started-by, for each other embedded environment
 *
 * Folders have mode 0700 and files 0600, regardless of the umask.
 */
import { appendFileSync, existsSync, lstatSync, readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ignoreFilesOf, withRunFolderIgnored } from './docker-ignore.ts'
import { type CredentialFiles, credentialFiles } from './credential-files.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { MAX_RECORD_SIZE, readStoredText } from '../../base/text/index.ts'

/** The paths from `data` to `portFile` change when the stores leave `.plenum`. A copy made by spreading does not. */
export interface RunFolder {
  readonly path: string
  /** The folder of the hub's embedded stores. */
  readonly data: string
  /** The folder of this environment's embedded server, with its store, logs and `server.json`. */
  readonly home: string
  readonly vault: string
  readonly auditLog: string
  readonly serverFile: string
  readonly serverLog: string
  readonly portFile: string
  airflowEnv(environment: string): string
  credentials(environment: string, role: string): CredentialFiles
}

/** Returns the paths for an environment. `first` is the environment whose server files are directly in `data`. */
export function runFolder(
  hubFolder: string,
  environment: string,
  first: string,
  data: () => string = () => runPath(hubFolder),
): RunFolder {
  const path = runPath(hubFolder)
  const home = (): string => (environment === first ? data() : join(data(), 'environments', environment))
  return {
    path,
    get data() {
      return data()
    },
    get home() {
      return home()
    },
    get vault() {
      return join(home(), 'vault')
    },
    get auditLog() {
      return join(home(), 'audit.log')
    },
    get serverFile() {
      return join(home(), 'server.json')
    },
    get serverLog() {
      return join(home(), 'server.log')
    },
    get portFile() {
      return join(home(), 'port')
    },
    airflowEnv: (name) => join(path, name === 'dev' ? 'airflow.env' : `airflow.${name}.env`),
    credentials: (name, role) => credentialFiles(join(path, 'credentials', name, role)),
  }
}

export function runPath(hubFolder: string): string {
  return join(hubFolder, '.plenum')
}

export function prepareRunFolder(folder: Pick<RunFolder, 'path'>): void {
  if (!existsSync(folder.path)) keepOutOfImages(dirname(folder.path))
  makePrivateFolder(folder.path)
  writePrivateFile(join(folder.path, '.gitignore'), '*\n')
}

/**
 * Adds `.plenum` to Docker's ignore files and returns the files that changed. Docker does not read `.gitignore`, so
 * `COPY . .` would otherwise put all credentials into the image. With `always`, writes `.dockerignore`
 * even if there is no Dockerfile yet.
 */
export function keepOutOfImages(hubFolder: string, always = false, dryRun = false): string[] {
  const names = existsSync(hubFolder) ? readdirSync(hubFolder) : []
  return ignoreFilesOf(names, always).flatMap((name) => addToIgnoreFile(join(hubFolder, name), dryRun))
}

/** Adds `.plenum` to a git or Docker ignore file. Returns the file's path if it changed (or would change). */
export function addToIgnoreFile(path: string, dryRun = false): string[] {
  // Edit only regular files, because a symlink could point outside the project.
  if (lstatSync(path, { throwIfNoEntry: false })?.isFile() === false) return []
  const text = readStoredText(path, MAX_RECORD_SIZE) ?? ''
  const added = withRunFolderIgnored(text).slice(text.length)
  if (added === '') return []
  if (!dryRun) appendFileSync(path, added)
  return [path]
}
