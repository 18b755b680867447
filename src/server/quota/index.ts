export { RateLimits, type Verdict } from './rate-limits.ts'
