/** Error codes for `plenum adopt` and `plenum doctor --fix`. */
export const ADOPTING = {
  'adopt-tree-dirty': {
    happened: "the project has uncommitted changes that would get mixed with Plenum's edits, so nothing was changed",
    hint: 'commit your changes first, or pass --allow-dirty',
  },
  'adopt-not-in-vault': {
    happened:
      '`plenum adopt` could not move an entry to Vault, so no file was changed. Either Vault already has a different value, or writing or verifying the entry failed',
    hint: "pass --except ID to skip the entry, or --overwrite to write the project's value to Vault; run `plenum import folder .` for details",
  },
  'adopt-not-editable': {
    happened: 'Plenum cannot edit plenum.yaml or `.env`, so nothing was changed',
    hint: 'make sure that plenum.yaml and .env are UTF-8 files inside the project, and that `environments` is not a YAML alias',
  },
  'adopt-unfinished': {
    happened: 'a file could not be written after other files had already been changed',
    hint: 'fix the cause, run `plenum adopt --undo`, then run `plenum adopt` again',
  },
}
