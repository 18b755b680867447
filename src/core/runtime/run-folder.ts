/**
 * The folder `.plenum` beside plenum.yaml: what `plenum up` leaves for Airflow, services and other commands.
 *
 *   .plenum/
 *     .gitignore                     *: the folder ignores itself
 *     stores.json                    which environment has which store, see stores.ts
 *     vault/                         the embedded server's store, encrypted; its key is not here
 *     audit.log                      the embedded server's audit file
 *     server.json                    the running server: its pid, address, store id and folder
 *     server.log                     what `up --detach` prints
 *     port                           where Airflow was told that the embedded server listens
 *     started-by                     whether `plenum run` or `plenum up` starts it for Airflow, see on-demand.ts
 *     environments/<env>/            the same six, vault/ to started-by, for every other embedded environment
 *     removed/                       the files that declared what `plenum remove` took out; no secret in them
 *     *.<env>.json                   where backups go, the revocation log, an unfinished restore; see core/backups
 *     airflow.env                    Airflow's settings in environment dev; no secret in it
 *     airflow.<env>.env              the same for every other environment
 *     credentials/<env>/<role>/      role_id, secret_id, ca.pem (0600); for airflow also backend_kwargs.json, for a project service.json
 *
 * With `store` in plenum.yaml, the files of the embedded environments are in another folder (store-location.ts), and
 * only settings and credentials, which `plenum up` writes again, stay here.
 *
 * Folders are 0700 and files 0600, whatever the umask says.
 */
import { appendFileSync, existsSync, lstatSync, readdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ignoreFilesOf, withRunFolderIgnored } from './docker-ignore.ts'
import { type CredentialFiles, credentialFiles } from './credential-files.ts'
import { makePrivateFolder, writePrivateFile } from '../../base/system/private-files.ts'
import { MAX_RECORD_SIZE, readStoredFile } from '../../base/text/index.ts'

export interface RunFolder {
  readonly path: string
  /** The folder of the hub's embedded stores: `path`, or the one that `store` names. */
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

/** `first` is the environment whose server has its files in `data` itself. */
export function runFolder(
  hubFolder: string,
  environment: string,
  first: string,
  data: string = runPath(hubFolder),
): RunFolder {
  const path = runPath(hubFolder)
  const home = environment === first ? data : join(data, 'environments', environment)
  return {
    path,
    data,
    home,
    vault: join(home, 'vault'),
    auditLog: join(home, 'audit.log'),
    serverFile: join(home, 'server.json'),
    serverLog: join(home, 'server.log'),
    portFile: join(home, 'port'),
    airflowEnv: (name) => join(path, name === 'dev' ? 'airflow.env' : `airflow.${name}.env`),
    credentials: (name, role) => credentialFiles(join(path, 'credentials', name, role)),
  }
}

export function runPath(hubFolder: string): string {
  return join(hubFolder, '.plenum')
}

export function prepareRunFolder(folder: RunFolder): void {
  if (!existsSync(folder.path)) keepOutOfImages(dirname(folder.path))
  makePrivateFolder(folder.path)
  writePrivateFile(join(folder.path, '.gitignore'), '*\n')
}

/**
 * Docker does not read `.gitignore`, so `COPY . .` would put the store and all credentials into the image. Returns the
 * files that changed. `always` writes `.dockerignore` even if there is no Dockerfile yet.
 */
export function keepOutOfImages(hubFolder: string, always = false): string[] {
  const names = existsSync(hubFolder) ? readdirSync(hubFolder) : []
  return ignoreFilesOf(names, always).flatMap((name) => addToIgnoreFile(join(hubFolder, name)))
}

/** Adds `.plenum` to an ignore file of git or Docker. Returns its path if it changed. */
export function addToIgnoreFile(path: string): string[] {
  // A link may lead out of the project.
  if (lstatSync(path, { throwIfNoEntry: false })?.isFile() === false) return []
  const text = existsSync(path) ? readStoredFile(path, MAX_RECORD_SIZE).toString() : ''
  const added = withRunFolderIgnored(text).slice(text.length)
  if (added === '') return []
  appendFileSync(path, added)
  return [path]
}
