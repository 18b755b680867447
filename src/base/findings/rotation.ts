/** Error codes for rotation, which changes a secret both in Vault and in the target database or service. */
export const ROTATION = {
  'rotation-no-rule': {
    happened: 'the entry has no `rotate` rule',
    fix: 'add a `rotate` rule to the entry, as shown in the error (see [rotation.md](../guides/rotation.md))',
  },
  'rotation-provider': {
    happened:
      "a rotation step failed. Either the database or the rotation command returned an error or did not respond, or the `rotate` rule cannot work with the database's setup",
    fix: 'fix the problem in the message and run the command again, or cancel the rotation with `--abandon`',
  },
  'rotation-stale': {
    happened: 'a secret was restored to a value that the target database or service no longer accepts',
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
    fix: 'upgrade Plenum. If the rotation state is damaged, roll back the Vault secret named in the message to its last undamaged version',
  },
}
