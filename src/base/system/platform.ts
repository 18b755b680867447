import { CommandError } from '../findings/failure.ts'

/**
 * Rejects work that needs what native Windows lacks: file modes, flushing a folder, or Unix programs. Call it before
 * the first change.
 * @throws {CommandError}
 */
export function requireUnix(what: string, platform: NodeJS.Platform = process.platform): void {
  if (platform === 'win32')
    throw new CommandError('wsl-required', `${what} is not supported on native Windows: use WSL`, {
      hint: 'run `wsl --install`, then install and run Plenum inside WSL, with the project outside /mnt/c',
    })
}
