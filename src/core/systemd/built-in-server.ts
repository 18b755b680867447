/** The error for a host on which Plenum 0.4.0 or earlier runs its own server as a service. */
import { CommandError } from '../../base/findings/failure.ts'

export function builtInServerError(): CommandError {
  return new CommandError(
    'server-built-in',
    "Plenum's built-in production server needs Plenum 0.4.0; nothing was changed",
    {
      hint: 'reinstall Plenum 0.4.0 on this host and restart plenum.service. Then move the server to OpenBao, on another host (docs/operate/upgrade.md#move-from-the-built-in-server-to-openbao)',
    },
  )
}
