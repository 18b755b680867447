/**
 * Decides whether a test may be skipped. `allowed` has the start of one reason on each line, as in `.ci/allowed-skips`.
 * Without it, any reason will do.
 */
export function isAllowedSkip(reason, allowed = process.env.PLENUM_TEST_ALLOWED_SKIPS) {
  return allowed === undefined || allowed.split('\n').some((line) => line !== '' && reason.startsWith(line))
}

export const NOT_ALLOWED = 'skipped for a reason that is not in .ci/allowed-skips'
