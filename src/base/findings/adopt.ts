/** `plenum adopt` and `plenum doctor --fix`. */
export const ADOPTING = {
  'adopt-tree-dirty': {
    happened: 'the edits would mix with changes that git does not have, so nothing was changed',
    hint: 'commit your files first, or add --allow-dirty',
  },
  'adopt-not-in-vault': {
    happened: 'an entry has another value in Vault, or could not be written or read back, so no file was changed',
    hint: "--except ID leaves an entry out, and --overwrite writes the project's value; `plenum import folder .` says more",
  },
  'adopt-not-editable': {
    happened: 'plenum.yaml or `.env` cannot be edited, so nothing was changed',
    hint: 'plenum.yaml and .env have to be UTF-8 files inside the project, and environments must not be an alias',
  },
  'adopt-unfinished': {
    happened: 'a file could not be written, and others are changed already',
    hint: 'remove the cause, run `plenum adopt --undo`, and adopt again',
  },
}
