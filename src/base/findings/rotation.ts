/** Replacing a value at its provider and in Vault. */
export const ROTATION = {
  'rotation-no-rule': {
    happened: 'the entry has no key `rotate`',
    mend: 'write the lines that the error shows; [rotation.md](rotation.md) explains them',
  },
  'rotation-provider': {
    happened: 'the database or the command refused a stage, did not answer, or does not fit the rule',
    mend: 'correct that and run it again, or give up with `--abandon`',
  },
  'rotation-stale': {
    happened: 'the provider rejects the value that was restored',
    mend: 'restore the version that works, or rotate the entry',
  },
  'rotation-busy': {
    happened: 'another process is rotating this entry',
    mend: 'let it finish; one that died on another machine counts as gone after ten minutes',
  },
  'rotation-unfinished': {
    happened: 'an entry cannot be renamed or removed while its rotation is open',
    mend: 'finish the rotation, or give it up with `--abandon`',
  },
  'rotation-changed': {
    happened: 'somebody changed the value or the rule while a rotation was open',
    mend: 'take the change back, or keep it with `--abandon`',
  },
  'rotation-record': {
    happened: 'what Vault keeps of a rotation is damaged, or has a later format',
    mend: 'update Plenum, or bring back the version that it wrote',
  },
}
