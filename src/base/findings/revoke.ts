/** Revoking in an emergency, and lifting it. */
export const REVOKING = {
  'revocation-unknown': {
    happened: 'nothing of this name can be revoked in this Vault, or with `--lift`: nothing of this name is revoked',
    mend: '`plenum list`, `plenum people` and `plenum credentials` show names; `plenum revoke` alone shows what is revoked',
  },
  'administrator-last': {
    happened: 'the cluster would have no administrator left; nothing was changed',
    mend: 'add another with `plenum cluster harden --admin NAME`, and sign in as that one',
  },
  'revocation-of-self': {
    happened: 'the token that runs the command would lose its own rights; nothing was changed',
    mend: 'use the login of another administrator ([emergency.md](emergency.md#the-operator))',
  },
  'revocation-denied': {
    happened: 'the token may not write the policies that have to deny; nothing was changed',
    mend: "run it as the hub's operator",
  },
  'revocation-in-force': {
    happened: 'something is revoked, so its policies are left as they are and it gets no new credentials',
    mend: 'when the emergency is over, run `plenum revoke NAME --lift`',
  },
  'revocation-pending': {
    happened: 'a revocation in a confined hub is not finished, or this login cannot see whether one is',
    mend: "have Vault's administrator run the script, then run `plenum revoke NAME` again; or withdraw it with `--lift` ([your-own-vault.md](your-own-vault.md#take-access-away))",
  },
  'revocation-too-early': {
    happened: 'lifting would give rights back to credentials or tokens that may be stolen; nothing was changed',
    mend: 'do what the message says, or accept the risk with `--at-once` ([emergency.md](emergency.md#lift-it))',
  },
  'revocation-format': {
    happened: 'the line `# revoked by plenum` in a policy was edited, or written by a newer Plenum',
    mend: 'use the version that wrote it, or let an administrator mend the policy',
  },
}
