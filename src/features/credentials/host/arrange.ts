/** Arranges the files of an invitation or an order for the way in which this host has joined. Pure. */
import { join } from 'node:path'
import { pythonPathLine, pythonPathWith } from '../../../airflow/python-path.ts'
import { shellQuote } from '../../../airflow/settings.ts'
import type { HostLayout } from '../../../core/hosts/layout.ts'
import type { ComposeDetails, FileTemplate, HostFiles } from '../../../core/hosts/order.ts'
import { credentialFiles } from '../../../core/runtime/credential-files.ts'
import type { Delivery, Starter } from './delivery.ts'

type Arranged = Pick<Delivery, 'folder' | 'files' | 'compose' | 'writer' | 'server'>

/** The writer's folder is always mounted, so that the timer can fill it. */
export function forCompose(
  { mounted, writer, envFolder }: HostLayout,
  { files, writerFiles, envs }: ComposeDetails,
): Arranged {
  return { folder: mounted, files, writer: { folder: writer, files: writerFiles }, compose: { envFolder, envs } }
}

/** `serverUid` is the API server's own user. */
export function forServices(
  layout: HostLayout,
  given: HostFiles,
  starters: readonly Starter[],
  serverUid: number | undefined,
): Arranged {
  const settings = (isServer: boolean): FileTemplate[] =>
    starters.flatMap((one, index) =>
      one.isServer === isServer ? { name: settingsName(index), text: settingsFor(layout, given, one) } : [],
    )
  const files = [...given.serverFiles, ...settings(true)]
  return {
    folder: layout.airflowFolder,
    files: [...given.files, ...settings(false)],
    server: serverUid === undefined ? undefined : { folder: layout.serverFolder, uid: serverUid, files },
  }
}

const settingsName = (index: number): string => `service-${index}.env`

/** Returns the folder with the starter's logins. */
export function folderOf({ airflowFolder, serverFolder }: HostLayout, isServer: boolean): string {
  return isServer ? serverFolder : airflowFolder
}

/** Returns the file that systemd reads for the starter with this index. */
export function starterFile(layout: HostLayout, starters: readonly Starter[], index: number): string {
  return join(folderOf(layout, starters[index]?.isServer === true), settingsName(index))
}

export function settingsOf({ airflowFolder }: HostLayout, { files }: Pick<HostFiles, 'files'>): string {
  return files.find(({ name }) => join(airflowFolder, name) === credentialFiles(airflowFolder).settings)?.text ?? ''
}

/** systemd does not expand variables, so each service gets the settings with its own PYTHONPATH written out. */
function settingsFor(layout: HostLayout, files: HostFiles, { pythonPath, isServer }: Starter): string {
  const { airflowFolder } = layout
  const lines = settingsOf(layout, files)
    .replaceAll(credentialFiles(airflowFolder).kwargs, credentialFiles(folderOf(layout, isServer)).kwargs)
    .split('\n')
    .filter((line) => !line.startsWith('#') && line !== pythonPathLine(airflowFolder))
  return `${lines.join('\n')}PYTHONPATH=${shellQuote(pythonPathWith(airflowFolder, pythonPath))}\n`
}
