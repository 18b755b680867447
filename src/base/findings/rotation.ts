/** Error codes for rotating a secret, both in Vault and in the database or service that the secret is for. */
export const ROTATION = {
  'rotation-no-rule': {
    happened: 'the entry has no `rotate` rule',
    fix: 'add a `rotate` rule to the entry, as shown in the error (see [rotation.md](../guides/rotation.md))',
  },
  'rotation-provider': {
    happened:
      'the database or rotation command rejected a step of the rotation, did not respond, or does not match the `rotate` rule',
    fix: 'fix the problem in the message and run the command again, or cancel the rotation with `--abandon`',
  },
  'rotation-stale': {
    happened: 'a restored secret is no longer accepted by the database or service that it is for',
    fix: 'restore a version that works, or rotate the entry',
  },
  'rotation-busy': {
    happened: 'another process is rotating this entry',
    fix: 'wait for the other process to finish. If it crashed on another machine, its lock expires after ten minutes',
  },
  'rotation-unfinished': {
    happened: 'an entry cannot be renamed or removed while it has an unfinished rotation',
    fix: 'finish the rotation, or cancel it with `--abandon`',
  },
  'rotation-changed': {
    happened: "the entry's value or `rotate` rule was changed during a rotation",
    fix: 'undo the change, or keep it and cancel the rotation with `--abandon`',
  },
  'rotation-record': {
    happened: "the entry's rotation state in Vault is damaged, or was written by a newer version of Plenum",
    fix: 'upgrade Plenum, or roll the rotation state back to the last version that Plenum wrote',
  },
}
