export { type CheckResult, type CheckState, passes, THIS_MACHINE } from '../../hub/check-result.ts'
