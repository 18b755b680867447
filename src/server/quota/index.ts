export { type RateLimitRule, RateLimits, type Verdict } from './rate-limits.ts'
